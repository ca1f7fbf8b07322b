#include "sim/run/runner/costs/mount_work.h"

#include <cerrno>
#include <string>
#include <utility>

#include "sim/run/runner/costs/cost_meter.h"
#include "sim/run/workloads/mounts/kernel.h"
#include "sim/run/workloads/objects/object_calls.h"

namespace dogfs::sim {
namespace mounted {
namespace {

using posix::Descriptor;
using posix::Kernel;
using CallResult = posix::SystemCall<>;
using Succeeded = mount::ErrnoResult<>;

constexpr uint32_t kCalls = 32;
constexpr uint32_t kListedFiles = 10;  // files in the listed directory, at scale 1
// The number of separate extents in the large file at scale 1, too far apart to be merged.
constexpr uint32_t kPieces = 30;
constexpr uint64_t kPieceEvery = 1 << 20;
constexpr uint64_t kPageBytes = 4 << 10;
constexpr uint64_t kUntarredBytes = 10'000;
constexpr uint64_t kModuleBytes = 100;
constexpr uint32_t kModules = 20;
constexpr uint32_t kRemovedFiles = 4;
constexpr Duration kOpensKeptFor = 10s;
constexpr mount::OpenMode kUpdates{.reads = true, .writes = true};

std::string numbered(std::string_view stem, uint32_t i) { return fmt::format("{}-{}", stem, i); }
Buffer bytes_of(uint64_t length) { return Buffer::take(std::string(length, 'x')); }
Succeeded expect(bool condition) { return condition ? Succeeded() : std::unexpected(EBADMSG); }

posix::SystemCall<Descriptor> open(Kernel* kernel, std::string name, mount::OpenMode mode) {
  return kernel->open(kernel->root(), std::move(name), {1, mode, true, 0600});
}

// As tar(1): create, write, set the time, the owner and the mode, and close.
CallResult untar(Kernel* kernel, CostContext, uint32_t i) {
  CO_TRY(file, co_await open(kernel, numbered("file", i), {.writes = true, .exclusive = true}));
  CO_TRY_VOID(co_await kernel->write(file, 0, bytes_of(kUntarredBytes)));
  CO_TRY_VOID(co_await kernel->set_stat(file.node, {.modified = WallTime{1}}));
  CO_TRY_VOID(co_await kernel->set_stat(file.node, {.uid = 1000, .gid = 1000}));
  CO_TRY_VOID(co_await kernel->set_stat(file.node, {.mode = 0640}));
  co_return co_await kernel->close(file);
}

CallResult stat(Kernel* kernel, CostContext, uint32_t i) {
  kernel->shrink();
  CO_TRY(node, co_await kernel->look_up(kernel->root(), numbered("file", i)));
  CO_TRY(found, co_await kernel->stat(node));
  co_return expect(found.length == kUntarredBytes);
}

// A listing also returns the attributes, so later stat calls need no request.
CallResult list_with_attributes(Kernel* kernel, CostContext bench, uint32_t) {
  kernel->shrink();
  CO_TRY(directory, co_await kernel->look_up(kernel->root(), "listed"));
  CO_TRY(listed, co_await kernel->list(directory));
  for (const auto& [name, found] : listed) {
    CO_TRY(node, co_await kernel->look_up(directory, name));
    CO_TRY_VOID(co_await kernel->stat(node));
  }
  co_return expect(listed.size() == size_t{kListedFiles} * bench.scale);
}

CallResult read_file(Kernel* kernel, CostContext, uint32_t i) {
  kernel->shrink();
  CO_TRY(file, co_await open(kernel, numbered("file", i), {.reads = true}));
  CO_TRY(bytes, co_await kernel->read(file, 0, 2 * kUntarredBytes));
  CO_TRY_VOID(co_await kernel->close(file));
  co_return expect(bytes == bytes_of(kUntarredBytes).text());
}

// Writes and syncs a page. It may be sent twice, if the block that collects small writes is full.
CallResult sync_page(Kernel* kernel, CostContext bench, std::string name, uint64_t offset) {
  CO_TRY(file, co_await open(kernel, std::move(name), kUpdates));
  const uint64_t sent = bench.counts->chunk_bytes;
  CO_TRY_VOID(co_await kernel->write(file, offset, bytes_of(kPageBytes)));
  CO_TRY_VOID(co_await kernel->sync(file));
  CO_TRY_VOID(expect(bench.counts->chunk_bytes - sent < 3 * kPageBytes));
  co_return co_await kernel->close(file);
}
CallResult sync_small_file(Kernel* kernel, CostContext bench, uint32_t i) {
  return sync_page(kernel, bench, numbered("file", i), kPageBytes);
}
CallResult overwrite_large_file(Kernel* kernel, CostContext bench, uint32_t i) {
  return sync_page(kernel, bench, "large", i * 7 % (kPieces * bench.scale) * kPieceEvery);
}

CallResult fill_large_file(Kernel* kernel, CostContext bench, uint32_t i) {
  if (i > 0) co_return Succeeded();
  CO_TRY(file, co_await open(kernel, "large", kUpdates));
  for (uint32_t piece = 0; piece < kPieces * bench.scale; ++piece)
    CO_TRY_VOID(co_await kernel->write(file, piece * kPieceEvery, bytes_of(1)));
  co_return co_await kernel->close(file);
}

CallResult append(Kernel* kernel, CostContext, uint32_t i) {
  CO_TRY(file, co_await open(kernel, numbered("file", i), {.writes = true, .appends = true}));
  CO_TRY_VOID(co_await kernel->write(file, 0, bytes_of(100)));
  co_return co_await kernel->close(file);
}

// Checks that a range copy moves no data to or from chunk servers, apart from a few pings.
CallResult copy_range(Kernel* kernel, CostContext bench, uint32_t i) {
  CO_TRY(from, co_await open(kernel, numbered("file", i), {.reads = true}));
  CO_TRY(to, co_await open(kernel, numbered("copy", i), {.writes = true, .exclusive = true}));
  const uint64_t sent = bench.counts->chunk_bytes;
  CO_TRY(copied, co_await kernel->copy_range(from, 0, to, {0, kUntarredBytes}));
  CO_TRY_VOID(co_await kernel->close(from));
  CO_TRY_VOID(co_await kernel->close(to));
  co_return expect(copied == kUntarredBytes &&
                   bench.counts->chunk_bytes - sent < kUntarredBytes / 10);
}

CallResult truncate(Kernel* kernel, CostContext, uint32_t i) {
  CO_TRY(node, co_await kernel->look_up(kernel->root(), numbered("file", i)));
  co_return co_await kernel->set_stat(node, {.length = kPageBytes});
}

CallResult change_mode(Kernel* kernel, CostContext, uint32_t i) {
  CO_TRY(node, co_await kernel->look_up(kernel->root(), numbered("file", i)));
  co_return co_await kernel->set_stat(node, {.mode = 0600});
}

CallResult change_xattr(Kernel* kernel, CostContext, uint32_t i) {
  CO_TRY(node, co_await kernel->look_up(kernel->root(), numbered("file", i)));
  co_return co_await kernel->file_system().set_xattr(node->number, "user.note", "1", {});
}

// The cost includes taking and releasing the lease that the lock needs.
CallResult lock_and_unlock(Kernel* kernel, CostContext, uint32_t i) {
  CO_TRY(file, co_await open(kernel, numbered("file", i), kUpdates));
  CO_TRY_VOID(co_await kernel->lock(file, {.type = metadata::LockType::kExclusive}, 0s));
  CO_TRY_VOID(co_await kernel->lock(file, {}, 0s));
  co_return co_await kernel->close(file);
}

CallResult add_directory(Kernel* kernel, CostContext, uint32_t i) {
  CO_TRY_VOID(co_await kernel->make(kernel->root(), numbered("directory", i),
                                    {.is_directory = true, .mode = 0755}));
  co_return Succeeded();
}

CallResult make_symlink(Kernel* kernel, CostContext, uint32_t i) {
  CO_TRY_VOID(co_await kernel->make(kernel->root(), numbered("symlink", i),
                                    {.type = metadata::FileType::kSymlink, .target = "target"}));
  co_return Succeeded();
}

CallResult link(Kernel* kernel, CostContext, uint32_t i) {
  CO_TRY(node, co_await kernel->look_up(kernel->root(), numbered("file", i)));
  co_return co_await kernel->link(node, kernel->root(), numbered("link", i));
}

CallResult rename(Kernel* kernel, CostContext, uint32_t i) {
  return kernel->rename(kernel->root(), numbered("copy", i), kernel->root(), numbered("moved", i),
                        false);
}

CallResult unlink(Kernel* kernel, CostContext, uint32_t i) {
  return kernel->remove(kernel->root(), numbered("moved", i), false);
}

CallResult remove_directory(Kernel* kernel, CostContext, uint32_t i) {
  return kernel->remove(kernel->root(), numbered("directory", i), true);
}

CallResult free_space(Kernel* kernel, CostContext, uint32_t) {
  CO_TRY(space, co_await kernel->file_system().space(mount::kRootNode));
  co_return expect(space.free_bytes > 0);
}

// As git checks a file out: lstat, create, write, fstat and close.
CallResult clone_file(Kernel* kernel, CostContext, uint32_t i) {
  const std::string name = numbered("cloned", i);
  CO_TRY_VOID(expect(!co_await kernel->look_up(kernel->root(), name, 1)));
  CO_TRY(file, co_await open(kernel, name, {.writes = true, .exclusive = true}));
  CO_TRY_VOID(co_await kernel->write(file, 0, bytes_of(kModuleBytes)));
  CO_TRY_VOID(co_await kernel->stat(file.node));
  co_return co_await kernel->close(file);
}

CallResult make_package(Kernel* kernel, std::string name, uint32_t modules) {
  CO_TRY(directory, co_await kernel->make(kernel->root(), std::move(name),
                                          {.is_directory = true, .mode = 0755}));
  for (uint32_t i = 0; i < modules; ++i) {
    CO_TRY(file, co_await kernel->open(directory, numbered("module", i), {1, kUpdates, true}));
    CO_TRY_VOID(co_await kernel->write(file, 0, bytes_of(kModuleBytes)));
    CO_TRY_VOID(co_await kernel->close(file));
  }
  co_return Succeeded();
}

CallResult make_removed_tree(Kernel* kernel, CostContext, uint32_t i) {
  return make_package(kernel, numbered("removed", i), kRemovedFiles);
}

// As rm -r, which first looks whether the directory is empty.
CallResult remove_recursively(Kernel* kernel, CostContext, uint32_t i) {
  kernel->shrink();
  CO_TRY(directory, co_await kernel->look_up(kernel->root(), numbered("removed", i)));
  CO_TRY_VOID(co_await kernel->list(directory, 1));
  CO_TRY(listed, co_await kernel->list(directory));
  for (const auto& [name, found] : listed) {
    CO_TRY_VOID(co_await kernel->look_up(directory, name));
    CO_TRY_VOID(co_await kernel->remove(directory, name, false));
  }
  co_return co_await kernel->remove(kernel->root(), numbered("removed", i), true);
}

CallResult make_imported_package(Kernel* kernel, CostContext, uint32_t i) {
  if (i > 0) co_return Succeeded();
  co_return co_await make_package(kernel, "package", kModules);
}

// Imitates a Python import: lists the package, and probes other forms of each module first.
CallResult import_package(Kernel* kernel, CostContext, uint32_t) {
  CO_TRY(directory, co_await kernel->look_up(kernel->root(), "package"));
  CO_TRY(listed, co_await kernel->list(directory));
  for (const auto& [name, found] : listed) {
    CO_TRY_VOID(co_await kernel->stat(directory));
    CO_TRY_VOID(expect(!co_await kernel->look_up(directory, name + ".so")));
    CO_TRY(file, co_await kernel->open(directory, name, {1, {.reads = true}}));
    CO_TRY(bytes, co_await kernel->read(file, 0, kPageBytes));
    CO_TRY_VOID(co_await kernel->close(file));
    CO_TRY_VOID(expect(bytes.size() == kModuleBytes));
  }
  co_return expect(listed.size() == kModules);
}

CallResult import_later(Kernel* kernel, CostContext bench, uint32_t i) {
  co_await bench.env.sleep(kOpensKeptFor);
  co_return co_await import_package(kernel, bench, i);
}

template <CallResult (*kCall)(Kernel*, CostContext, uint32_t)>
Task<Result<void>> on_mount(CostContext bench, uint32_t i) {
  const auto done = co_await kCall(bench.kernel, bench, i);
  if (done) co_return Result<void>();
  if (done.error() == EBADMSG) co_return fail(Code::kCorrupt, "a wrong answer, or too many bytes");
  co_return fail(Code::kUnavailable, "errno {}", done.error());
}

constexpr EverydayOperation kOperations[] = {
    {"mount-untar", on_mount<untar>, kCalls},
    {"mount-stat", on_mount<stat>, kCalls},
    {"mount-ls-l", on_mount<list_with_attributes>, 2},
    {"mount-read", on_mount<read_file>, kCalls},
    {"mount-fsync", on_mount<sync_small_file>, kCalls},
    {"mount-overwrite", on_mount<overwrite_large_file>, kCalls, 1, on_mount<fill_large_file>},
    {"mount-append", on_mount<append>, kCalls},
    {"mount-copy-range", on_mount<copy_range>, kCalls},
    {"mount-truncate", on_mount<truncate>, kCalls},
    {"mount-chmod", on_mount<change_mode>, kCalls},
    {"mount-setxattr", on_mount<change_xattr>, kCalls},
    {"mount-lock", on_mount<lock_and_unlock>, kCalls},
    {"mount-mkdir", on_mount<add_directory>, kCalls},
    {"mount-symlink", on_mount<make_symlink>, kCalls},
    {"mount-link", on_mount<link>, kCalls},
    {"mount-rename", on_mount<rename>, kCalls},
    {"mount-unlink", on_mount<unlink>, kCalls},
    {"mount-rmdir", on_mount<remove_directory>, kCalls},
    {"mount-statfs", on_mount<free_space>, kCalls},
    {"mount-clone", on_mount<clone_file>, kCalls},
    {"mount-rm-r", on_mount<remove_recursively>, 8, 1, on_mount<make_removed_tree>},
};

constexpr EverydayOperation kCachedOperations[] = {
    {"mount-import", on_mount<import_package>, 8, 1, on_mount<make_imported_package>},
    {"mount-import-later", on_mount<import_later>, 1},
};

Task<Result<void>> put_listed(CostContext bench, uint32_t i) {
  CO_TRY_VOID(
      co_await put_object(bench.client, {.name = {{"mounted"}, numbered("work/listed/file", i)}}));
  co_return Result<void>();
}

}  // namespace
}  // namespace mounted

std::span<const EverydayOperation> mount_operations() { return mounted::kOperations; }
std::span<const EverydayOperation> cached_mount_operations() { return mounted::kCachedOperations; }

Task<Result<void>> fill_for_mount(CostContext bench) {
  CO_TRY_VOID(co_await change_object(bench.client, metadata::CreateBucket{"mounted", {}}));
  co_return co_await repeat(bench, mounted::put_listed,
                            {.times = mounted::kListedFiles * bench.scale, .at_once = 100});
}

}  // namespace dogfs::sim
