#include "tools/client/file_requests.h"

#include <algorithm>
#include <utility>

#include "core/base/outcome.h"
#include "core/namespace/api/path.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/open_file.h"
#include "tools/client/client_worker.h"
#include "tools/client/file_version.h"
#include "tools/client/upload.h"

namespace dogfs::requests {
namespace {

using Worker = BlockingClient::Worker;
using Outcome = Task<Result<Reply>>;

// A source over the caller's memory. It copies piece by piece, so a large file is never held twice.
class LentBytes final : public nodes::ByteSource {
 public:
  explicit LentBytes(std::string_view bytes) : rest_(bytes) {}

  Task<Result<Buffer>> read(size_t max) override {
    constexpr size_t kCopiedAtOnce = 2 * limits::kMiB;
    const std::string_view piece = rest_.substr(0, std::min(max, kCopiedAtOnce));
    rest_.remove_prefix(piece.size());
    co_return Buffer::copy(piece);
  }

 private:
  std::string_view rest_;
};

// Writes into the caller's buffer, which must be large enough for the whole read.
class CallerBuffer final : public nodes::ByteSink {
 public:
  explicit CallerBuffer(char* into) : into_(into) {}

  Task<Result<void>> write(Buffer bytes) override {
    into_ += bytes.text().copy(into_, bytes.size());
    co_return Result<void>();
  }

 private:
  char* into_;
};

template <class T>
Outcome without_reply(Task<Result<T>> task) {
  CO_TRY_VOID(co_await std::move(task));
  co_return Reply();
}

std::string_view without_last_slashes(std::string_view path) {
  return path.substr(0, path.find_last_not_of('/') + 1);
}

std::string name_in_directory(std::string_view path) {
  path = without_last_slashes(path);
  return std::string(path.substr(path.rfind('/') + 1));
}

std::string directory_above(std::string_view path) {
  path = without_last_slashes(path);
  const size_t slash = path.rfind('/');
  return slash == 0 || slash == std::string_view::npos ? "/" : std::string(path.substr(0, slash));
}

FileDetails facts_of(std::string name, const metadata::Attributes& attributes) {
  const bool directory = attributes.kind == metadata::EntryKind::kDirectory;
  return {.name = std::move(name),
          .directory = directory,
          .bytes = attributes.length,
          .modified = attributes.modified,
          .version = directory ? "" : file_version_text(attributes.version()),
          .type = attributes.type,
          .link_target = attributes.link_target};
}

Result<std::optional<metadata::FileVersion>> version_wanted(const std::string& text) {
  if (text.empty()) return std::nullopt;
  if (const auto version = parse_file_version(text)) return version;
  return fail(Code::kInvalid, "{} is no version of a file; take the version from stat",
              metadata::shown(text));
}

Result<nodes::PutOptions> put_options_of(const WriteOptions& given) {
  TRY(version, version_wanted(given.if_version));
  if (version && given.if_absent)
    return fail(Code::kInvalid, "a file cannot be absent and have a version; give one condition");
  nodes::PutOptions options;
  options.overwrite = !given.if_absent;
  options.version = version;
  options.encryption = {.key_name = given.key_name, .customer_key = given.customer_key};
  if (given.policy.empty()) return options;
  TRY(policy, placement::Policy::parse(given.policy));
  options.policy = policy;
  return options;
}

// Creates the parent directories. An unknown outcome is reported as kUnavailable, because the file
// itself has certainly not been written.
Task<Result<void>> make_directories_above(Worker& worker, std::string path) {
  auto made = co_await worker.client().make_directory(directory_above(path), true, std::nullopt);
  if (made) co_return Result<void>();
  if (made.error().is(Code::kExists)) made.error().code = Code::kPrecondition;
  co_return fail(without_doubt(std::move(made).error()));
}

// Checks that the parent directory exists, or creates it with `parents`. The lookup comes first,
// because it usually succeeds and needs no log entry.
Task<Result<void>> prepare_directory(Worker& worker, std::string path, bool parents) {
  const std::string directory = directory_above(path);
  const auto found = co_await worker.client().attributes(directory);
  if (found && found->kind != metadata::EntryKind::kDirectory)
    co_return fail(Code::kPrecondition, ErrorReason::kNotDirectory, "{} is a file, not a directory",
                   metadata::shown(directory));
  // A user may have the right to write a file without the right to see its directory.
  if (found || found.error().is(Code::kDenied)) co_return Result<void>();
  if (parents && found.error().is(Code::kNotFound))
    co_return co_await make_directories_above(worker, std::move(path));
  co_return fail(found.error());
}

template <class T>
bool may_lack_directory(const Result<T>& result, const WriteOptions& options) {
  return options.parents && !result && result.error().is(Code::kNotFound);
}

Outcome put_bytes(Worker& worker, std::string path, LentBytes bytes, size_t size,
                  WriteOptions given) {
  CO_TRY(options, put_options_of(given));
  options.size = size;
  LentBytes again = bytes;
  auto stored = co_await worker.client().put(path, bytes, options);
  if (may_lack_directory(stored, given)) {
    CO_TRY_VOID(co_await prepare_directory(worker, path, true));
    stored = co_await worker.client().put(path, again, options);
  }
  CO_TRY_VOID(stored);
  co_return Reply();
}

Outcome put_stream(Worker& worker, std::string path, nodes::ByteSource& source,
                   WriteOptions given) {
  CO_TRY(options, put_options_of(given));
  if (given.parents) CO_TRY_VOID(co_await prepare_directory(worker, path, true));
  CO_TRY_VOID(co_await worker.client().put(path, source, std::move(options)));
  co_return Reply();
}

// Detects most causes of a failed commit early, before the program has produced all its bytes.
Outcome begin_upload(Worker& worker, std::string path, WriteOptions given) {
  CO_TRY(options, put_options_of(given));
  const auto found = co_await worker.client().attributes(path);
  if (found && found->kind == metadata::EntryKind::kDirectory)
    co_return fail(Code::kExists, ErrorReason::kIsDirectory, "{} is a directory",
                   metadata::shown(path));
  if (found && given.if_absent)
    co_return fail(Code::kExists, "{} exists already", metadata::shown(path));
  if (!found && found.error().is(Code::kNotFound))
    CO_TRY_VOID(co_await prepare_directory(worker, path, given.parents));
  else if (!found && !found.error().is(Code::kDenied))
    co_return fail(found.error());
  co_return Reply{.number = worker.keep(
                      std::make_shared<Upload>(worker.env(), std::move(path), std::move(options)))};
}

Outcome write_upload(Worker& worker, uint64_t handle, const char* bytes, size_t size) {
  CO_TRY(upload, worker.upload(handle));
  CO_TRY_VOID(co_await upload->write(bytes, size));
  co_return Reply();
}

Outcome commit_upload(Worker& worker, uint64_t handle) {
  CO_TRY(upload, worker.upload(handle));
  CO_TRY_VOID(co_await upload->commit());
  co_return Reply();
}

Outcome append_record(Worker& worker, std::string path, Buffer record) {
  CO_TRY(offset, co_await worker.append(std::move(path), std::move(record)));
  co_return Reply{.number = offset};
}

Task<Result<nodes::GetResult>> get_into(nodes::Client& client, std::string path, Range range,
                                        std::string key, nodes::ByteSink& sink) {
  if (!range.from_end) {
    nodes::GetOptions options{
        .offset = range.offset, .length = range.length, .customer_key = std::move(key)};
    co_return co_await client.get(std::move(path), sink, std::move(options));
  }
  const nodes::OpenOptions options{.customer_key = std::move(key)};
  CO_TRY(file, co_await client.open(std::move(path), options));
  co_return co_await file->read(file->length() - std::min(range.offset, file->length()),
                                range.length, sink);
}

Outcome get_range(Worker& worker, std::string path, Range range, std::string key,
                  nodes::ByteSink* sink, std::string snapshot) {
  CO_TRY(reader, co_await worker.reader(path, std::move(snapshot)));
  const auto snapshot_use = worker.use(*reader);
  std::vector<Buffer> pieces;
  nodes::BuffersSink gathered(pieces);
  CO_TRY(got, co_await get_into(*reader, std::move(path), range, std::move(key),
                                sink != nullptr ? *sink : gathered));
  co_return Reply{.number = got.bytes, .bytes = std::move(pieces)};
}

Outcome open_file(Worker& worker, std::string path, nodes::OpenOptions options,
                  std::string snapshot) {
  CO_TRY(reader, co_await worker.reader(path, std::move(snapshot)));
  options.accepts_unknown_end = true;
  CO_TRY(file, co_await reader->open(path, std::move(options)));
  Reply reply{.text = fmt::format("{:x}-{:x}", file->file().file.value, file->contents()),
              .entries = {{.name = name_in_directory(path), .bytes = file->length()}}};
  reply.number = worker.keep(std::shared_ptr<nodes::OpenFile>(
      file.release(), [snapshot_use = worker.use(*reader)](nodes::OpenFile* closed) {
        std::default_delete<nodes::OpenFile>()(closed);
      }));
  co_return reply;
}

Outcome read_file(Worker& worker, uint64_t handle, Range range, CallerBuffer into) {
  CO_TRY(file, worker.file(handle));
  CO_TRY(got, co_await file->read(range.offset, range.length, into));
  co_return Reply{.number = got.bytes};
}

Outcome stat_path(Worker& worker, std::string path, std::string snapshot) {
  CO_TRY(reader, co_await worker.reader(path, std::move(snapshot)));
  CO_TRY(found, co_await reader->stat(path));
  co_return Reply{.entries = {facts_of(name_in_directory(path), found.attributes)}};
}

Outcome list_page(Worker& worker, std::string path, std::string after, size_t count,
                  std::string snapshot) {
  CO_TRY(reader, co_await worker.reader(path, std::move(snapshot)));
  CO_TRY(page, co_await reader->list(path, std::move(after), count));
  Reply reply{.number = page.listing.more ? 1U : 0U};
  reply.entries.reserve(page.listing.entries.size());
  for (metadata::ListEntry& entry : page.listing.entries) {
    // A listed size omits the open block of a file that is being appended to, so stat the file.
    if (entry.attributes.appending) {
      auto whole =
          co_await reader->stat(fmt::format("{}/{}", without_last_slashes(path), entry.name));
      if (whole) entry.attributes = std::move(whole->attributes);
    }
    reply.entries.push_back(facts_of(std::move(entry.name), entry.attributes));
  }
  co_return reply;
}

// Creates the parents of `to` if `from` exists. Returns whether a retry can now succeed.
Task<bool> created_missing_parents(Worker& worker, std::string from, std::string to) {
  if (!co_await worker.client().attributes(std::move(from))) co_return false;
  co_return (co_await prepare_directory(worker, std::move(to), true)).has_value();
}

Outcome rename_path(Worker& worker, std::string from, std::string to, WriteOptions given) {
  // Reject a move into itself early, or the parents of `to` would be created before it fails.
  if (given.parents && to.starts_with(from + '/'))
    co_return fail(Code::kInvalid, "cannot move {} into itself, to {}", metadata::shown(from),
                   metadata::shown(to));
  auto moved = co_await worker.client().rename(from, to, given.if_absent);
  if (may_lack_directory(moved, given) && co_await created_missing_parents(worker, from, to))
    moved = co_await worker.client().rename(from, to, given.if_absent);
  CO_TRY_VOID(moved);
  co_return Reply{.text = std::move(moved->warning)};
}

Outcome copy_file(Worker& worker, std::string from, std::string to, WriteOptions given) {
  using metadata::PublishCondition;
  if (!given.key_name.empty() || !given.customer_key.empty() || !given.policy.empty())
    co_return fail(Code::kInvalid,
                   "a copy shares the blocks of its source, with their key and storage policy; "
                   "read and write the file to change these");
  CO_TRY(options, put_options_of(given));
  const metadata::Copy copy{.from = from,
                            .to = to,
                            .condition = options.version   ? PublishCondition::kIfVersion
                                         : given.if_absent ? PublishCondition::kIfAbsent
                                                           : PublishCondition::kOverwrite,
                            .version = options.version.value_or(metadata::FileVersion())};
  auto copied = co_await worker.client().copy(copy);
  if (may_lack_directory(copied, given) && co_await created_missing_parents(worker, from, to))
    copied = co_await worker.client().copy(copy);
  CO_TRY_VOID(copied);
  co_return Reply();
}

Outcome remove_path(Worker& worker, metadata::Remove remove, std::string if_version) {
  CO_TRY(version, version_wanted(if_version));
  remove.version = version;
  CO_TRY_VOID(co_await worker.client().remove(std::move(remove)));
  co_return Reply();
}

}  // namespace

Request put(std::string path, std::string_view bytes, WriteOptions options) {
  return {.verb = "put", .path = path, .changes = true, .perform = [=](Worker& worker) {
            return put_bytes(worker, path, LentBytes(bytes), bytes.size(), options);
          }};
}

Request put(std::string path, nodes::ByteSource& source, WriteOptions options) {
  return {.verb = "put", .path = path, .changes = true, .perform = [=, &source](Worker& worker) {
            return put_stream(worker, path, source, options);
          }};
}

Request create(std::string path, WriteOptions options) {
  return {.verb = "create", .path = path, .opens = true, .perform = [=](Worker& worker) {
            return begin_upload(worker, path, options);
          }};
}

Request write(uint64_t upload, std::string_view bytes) {
  return {.verb = "write", .perform = [=](Worker& worker) {
            return write_upload(worker, upload, bytes.data(), bytes.size());
          }};
}

Request commit(uint64_t upload) {
  return {.verb = "commit", .changes = true, .perform = [=](Worker& worker) {
            return commit_upload(worker, upload);
          }};
}

Request append(std::string path, std::string_view record) {
  return {.verb = "append", .path = path, .changes = true, .perform = [=](Worker& worker) {
            return append_record(worker, path, Buffer::copy(record));
          }};
}

Request get(std::string path, Range range, std::string customer_key, nodes::ByteSink* sink,
            std::string snapshot) {
  return {.verb = "get", .path = path, .perform = [=](Worker& worker) {
            return get_range(worker, path, range, customer_key, sink, snapshot);
          }};
}

Request open(std::string path, bool hold, std::string customer_key, std::string snapshot) {
  return {.verb = "open", .path = path, .opens = true, .perform = [=](Worker& worker) {
            return open_file(worker, path, {.hold = hold, .customer_key = customer_key}, snapshot);
          }};
}

Request read(uint64_t file, uint64_t offset, char* into, size_t length) {
  return {.verb = "read", .perform = [=](Worker& worker) {
            return read_file(worker, file, {.offset = offset, .length = length},
                             CallerBuffer(into));
          }};
}

Request stat(std::string path, std::string snapshot) {
  return {.verb = "stat", .path = path, .perform = [=](Worker& worker) {
            return stat_path(worker, path, snapshot);
          }};
}

Request list(std::string path, std::string after, size_t count, std::string snapshot) {
  return {.verb = "list", .path = path, .perform = [=](Worker& worker) {
            return list_page(worker, path, after, count, snapshot);
          }};
}

Request make_directory(std::string path, bool parents) {
  return {.verb = "make_directory", .path = path, .changes = true, .perform = [=](Worker& worker) {
            return without_reply(worker.client().make_directory(path, parents, std::nullopt));
          }};
}

Request rename(std::string from, std::string to, WriteOptions options) {
  return {.verb = "rename", .path = from, .changes = true, .perform = [=](Worker& worker) {
            return rename_path(worker, from, to, options);
          }};
}

Request copy(std::string from, std::string to, WriteOptions options) {
  return {.verb = "copy", .path = from, .changes = true, .perform = [=](Worker& worker) {
            return copy_file(worker, from, to, options);
          }};
}

Request remove(std::string path, bool recursive, std::string if_version) {
  return {.verb = "remove", .path = path, .changes = true, .perform = [=](Worker& worker) {
            return remove_path(worker, {.path = path, .recursive = recursive}, if_version);
          }};
}

}  // namespace dogfs::requests
