#include "nodes/chunk/directory_starts.h"

#include <algorithm>

#include "core/base/coding.h"
#include "core/chunk/append_file.h"
#include "core/chunk/disks.h"
#include "core/env/disk.h"
#include "core/env/shortage.h"

namespace dogfs::nodes {
namespace {

constexpr std::string_view kDiskStartsFile = "starts";
constexpr std::string_view kJoiningFile = "joining";
constexpr std::string_view kAppendsDirectory = "appends";  // as in core/chunk/append_logs.h
constexpr std::string_view kMagic = "DOGSTART";
constexpr uint32_t kFormat = 1;
constexpr size_t kNumberBytes = 24;
// The file offsets of a number's two copies, far enough apart that one bad sector spares one.
constexpr uint64_t kPlaces[] = {0, 4096};

std::string encode(uint64_t number) {
  Encoder out;
  out.raw(kMagic).u32(kFormat).u64(number);
  out.u32(crc32c(as_bytes(out.bytes())));
  return std::move(out).take();
}

// Nothing if the bytes are damaged.
std::optional<uint64_t> decode(ByteView bytes) {
  if (bytes.size() != kNumberBytes) return std::nullopt;
  const ByteView body = bytes.first(kNumberBytes - sizeof(uint32_t));
  if (Decoder(bytes.subspan(body.size())).u32() != crc32c(body)) return std::nullopt;
  Decoder in(body);
  if (in.raw(kMagic.size()) != kMagic || in.u32() != kFormat) return std::nullopt;
  return in.u64();
}

// Returns 0 if the file is missing, or both copies are damaged. A disk error may be transient, so
// it is returned as an error.
Task<Result<uint64_t>> read_number(Disk& disk, std::string path) {
  auto file = co_await disk.open(path, OpenMode::kRead);
  if (!file && file.error().is(Code::kNotFound)) co_return uint64_t{0};
  if (!file) co_return fail(file.error());
  std::optional<uint64_t> number;
  std::optional<Error> error;
  for (const uint64_t place : kPlaces) {
    const auto bytes = co_await (*file)->read(place, kNumberBytes);
    if (bytes)
      number = std::max(number, decode(bytes->view()));
    else
      error = bytes.error();
  }
  if (!number && error) co_return fail(*error);
  co_return number.value_or(0);
}

// Overwrites the file in place, so that this works on a full disk, too.
Task<Result<void>> write_number(Disk& disk, std::string directory, std::string name,
                                uint64_t number) {
  CO_TRY(file, co_await disk.open(disk_path(directory, name), OpenMode::kAlways));
  for (const uint64_t place : kPlaces)
    CO_TRY_VOID(co_await file->write(place, Buffer::take(encode(number))));
  CO_TRY_VOID(co_await file->sync());
  co_return co_await disk.sync_directory(directory);
}

}  // namespace

DirectoryStarts::DirectoryStarts(Env& env, chunk::Disks& disks)
    : env_(env), disks_(disks), life_(env.random().next()), names_(disks.count()) {}

Task<std::vector<placement::DirectoryStart>> DirectoryStarts::count() {
  std::vector<placement::DirectoryStart> all;
  for (size_t i = 0; i < disks_.count(); ++i) {
    if (disks_.failed(i)) continue;
    const auto counted = co_await count_disk(i, life_);
    if (counted)
      all.push_back(*counted);
    else
      env_.log().warning("{}: this start is not counted: {}", disks_.name(i), counted.error());
  }
  co_return all;
}

Task<Result<placement::DirectoryStart>> DirectoryStarts::count_return(size_t disk) {
  const uint64_t life = env_.random().next();
  return_lives_.insert(life);
  return count_disk(disk, life);
}

bool DirectoryStarts::is_own(const placement::DirectoryStart& start) const {
  return start.life == life_ || return_lives_.contains(start.life);
}

Task<Result<placement::DirectoryStart>> DirectoryStarts::count_disk(size_t disk, uint64_t life) {
  CO_TRY(identity, co_await insist(env_, [&] {
           return chunk::Store::identify(disks_.env(disk), disks_.path(disk));
         }));
  names_[disk] = identity.own();
  const auto known = known_.find(names_[disk]);
  const uint64_t above = known == known_.end() ? 0 : known->second;
  CO_TRY(counted, co_await insist(env_, [&] { return count(disk, above); }));
  co_return placement::DirectoryStart{names_[disk], counted, life};
}

Task<Result<uint64_t>> DirectoryStarts::count(size_t disk, uint64_t above) {
  Disk& on = disks_.env(disk).disk();
  CO_TRY(before, co_await read_number(on, disk_path(disks_.path(disk), kDiskStartsFile)));
  const uint64_t now = std::max(before, above) + 1;
  CO_TRY_VOID(co_await write_number(on, disks_.path(disk), std::string(kDiskStartsFile), now));
  co_return now;
}

Task<Result<void>> DirectoryStarts::distrust(std::vector<placement::DirectoryStart> restored) {
  for (const placement::DirectoryStart& start : restored) {
    const auto name = std::ranges::find(names_, start.directory);
    if (name == names_.end()) continue;
    const auto disk = static_cast<size_t>(name - names_.begin());
    CO_TRY_VOID(co_await insist(env_, [&] { return set_logs_aside(disk, start.count); }));
    known_[start.directory] = start.count;
  }
  co_return Result<void>();
}

// A crash in the middle leaves the count unchanged, so the next start finishes the work.
Task<Result<void>> DirectoryStarts::set_logs_aside(size_t disk, uint64_t count) {
  Disk& on = disks_.env(disk).disk();
  const std::string logs = disk_path(disks_.path(disk), kAppendsDirectory);
  const std::string aside = disk_path(disks_.path(disk), fmt::format("restored-{}", count));
  const auto entries = co_await on.list(logs);
  if (!entries && !entries.error().is(Code::kNotFound)) co_return fail(entries.error());
  if (!entries || entries->empty()) co_return Result<void>();
  env_.log().warning(
      "{} was restored from a copy: it had been started {} times. What the copy of its {} append "
      "logs lacks is with other servers; they are kept in {} and not used",
      disks_.name(disk), count, entries->size(), aside);
  const auto made = co_await on.make_directory(aside);
  if (!made && !made.error().is(Code::kExists)) co_return made;
  CO_TRY_VOID(co_await on.sync_directory(disks_.path(disk)));
  for (const auto& entry : *entries) {
    CO_TRY_VOID(co_await on.rename(disk_path(logs, entry.name), disk_path(aside, entry.name)));
    if (const auto name = chunk::parse_append_file_name(entry.name)) lost_logs_.push_back(*name);
  }
  CO_TRY_VOID(co_await on.sync_directory(aside));
  co_return co_await on.sync_directory(logs);
}

Task<Result<StoreId>> joining_store(Env& env, std::string directory, StoreId drawn) {
  Disk& disk = env.disk();
  CO_TRY(known, co_await insist(
                    env, [&] { return read_number(disk, disk_path(directory, kJoiningFile)); }));
  if (known != 0) co_return StoreId(known);
  CO_TRY_VOID(co_await insist(
      env, [&] { return write_number(disk, directory, std::string(kJoiningFile), drawn.value); }));
  co_return drawn;
}

Task<> end_joining(Env& env, std::string directory) {
  const auto removed = co_await env.disk().remove(disk_path(directory, kJoiningFile));
  if (!removed && !removed.error().is(Code::kNotFound))
    env.log().debug("{} is left over: {}", kJoiningFile, removed.error());
}

}  // namespace dogfs::nodes
