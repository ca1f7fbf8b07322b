// A folder, or some entries of it, as one ZIP archive. All files are found and authorised before
// the first byte is sent, so a refusal is an ordinary error. A file that is changed before its turn
// is sent as it is then, and a file that is deleted is left out. So the answer has no fixed length.

#include <deque>
#include <ranges>
#include <set>

#include "core/namespace/api/path.h"
#include "core/s3/checksums/digest.h"
#include "nodes/gateway/http/download.h"
#include "nodes/gateway/http/transfer_options.h"
#include "nodes/gateway/objects/growing_files.h"
#include "nodes/gateway/rest/decisions.h"
#include "nodes/gateway/rest/files/downloads.h"
#include "nodes/gateway/rest/files/key_pages.h"
#include "nodes/gateway/rest/files/zip_archive.h"
#include "nodes/gateway/rest/handlers.h"

namespace dogfs::nodes::rest {
namespace {

constexpr uint64_t kPlanBytesMax = 16 * limits::kMiB;
constexpr uint64_t kPlanBytesStep = limits::kMiB;
constexpr size_t kRecordBatchBytes = 64 * limits::kKiB;
constexpr int kFileAttemptsMax = 8;  // retries if a file is replaced before its first byte is read

// A key may be "../../etc/passwd" or "C:\x". No such name may lead out of the directory that the
// archive is unpacked in, so the dangerous parts are percent-encoded, and an empty name is "%".
std::string archive_name(std::string_view key, bool directory) {
  if (directory) key.remove_suffix(1);
  std::string out;
  for (const auto part : std::views::split(key, '/')) {
    const std::string_view name(part);
    const bool dots = name == "." || name == "..";
    if (!out.empty()) out += '/';
    if (name.empty()) out += '%';
    for (const char c : name) {
      const auto byte = static_cast<unsigned char>(c);
      const bool unsafe = dots || byte < 0x20 || c == '\\' || (c == ':' && out.size() == 1);
      out += unsafe ? fmt::format("%{:02X}", byte) : std::string(1, c);
    }
  }
  return directory ? out + '/' : out;
}

// Sends a file between its header and its descriptor. The header goes out with the first bytes:
// until then the file may turn out to be gone.
class EntrySink final : public PacedSink {
 public:
  EntrySink(Download& download, ZipEntry& entry) : download_(download), entry_(entry) {}

  Task<Result<uint64_t>> next_round(ec::ByteRange rest) override {
    if (!begun_) length_ = rest.length;
    return download_.next_round(rest);
  }
  bool lend_memory(uint64_t bytes) override { return download_.lend_memory(bytes); }
  Task<Result<void>> offer(PieceQueue& bytes) override {
    CO_TRY_VOID(co_await begin());
    PieceQueue offered = bytes;
    CO_TRY_VOID(co_await download_.offer(bytes));
    for (const Buffer& sent : offered.take(offered.size() - bytes.size())) sum_->add(sent.text());
    co_return Result<void>();
  }
  Task<Result<void>> take_all(Buffer bytes) override {
    CO_TRY_VOID(co_await begin());
    sum_->add(bytes.text());
    co_return co_await download_.take_all(std::move(bytes));
  }
  Task<Result<void>> end() {
    CO_TRY_VOID(co_await begin());
    for (const char byte : sum_->end())
      entry_.crc = (entry_.crc << 8) | static_cast<unsigned char>(byte);
    co_return co_await download_.write(Buffer::take(zip_descriptor(entry_)));
  }
  bool begun() const { return begun_; }

 private:
  Task<Result<void>> begin() {
    if (std::exchange(begun_, true)) co_return Result<void>();
    entry_.length = length_;
    co_return co_await download_.take_all(Buffer::take(zip_header(entry_)));
  }

  Download& download_;
  ZipEntry& entry_;
  const std::unique_ptr<s3::Digest> sum_ = s3::Digest::make(s3::Algorithm::kCrc32);
  uint64_t length_ = 0;  // less than planned if the file was truncated
  bool begun_ = false;
};

ZipEntry entry_of(const std::string& name, uint64_t length, int64_t modified, uint64_t offset) {
  return {.name = archive_name(name, name.ends_with('/') && length == 0),
          .length = length,
          .modified = modified,
          .offset = offset};
}

void count_entry(ZipDirectory& directory, const ZipEntry& entry) {
  directory.entries += 1;
  directory.offset += zip_header(entry).size() + entry.length + zip_descriptor(entry).size();
  directory.bytes += zip_directory_record(entry).size();
}

// The files of an archive. Its memory is reserved as it grows. Lives within the call.
class ArchivePlan {
 public:
  explicit ArchivePlan(RestCall& call) : call_(call) {}

  // Adds the file or the folder at `path`, under its last name.
  Task<Result<void>> add_path(std::string path) {
    CO_TRY(directory, co_await is_known_directory(call_, path));
    choices_.push_back({.path = path, .is_folder = directory, .first = files_.size()});
    if (!directory) {
      CO_TRY(readable, co_await find_readable(call_, path, ""));
      co_return co_await add_file(name_of(path), std::move(readable.file));
    }
    const auto folder = folder_of(path);
    if (!folder)
      co_return fail(Code::kPrecondition,
                     "{} is not in a bucket; choose buckets or folders in them",
                     metadata::shown(path));
    for (KeyPages pages(call_, *folder); !pages.at_end();) {
      CO_TRY(objects, co_await pages.next());
      for (metadata::ObjectVersion& object : objects) {
        std::string name = name_of(path) + '/' + object.key.substr(folder->prefix.size());
        CO_TRY_VOID(co_await add_object(folder->bucket, std::move(name), std::move(object)));
      }
    }
    co_return Result<void>();
  }

  uint64_t length() const {
    return directory_.offset + directory_.bytes + zip_end(directory_).size();
  }

  Task<Result<void>> send(HttpResponse response) {
    download_.emplace(
        call_.env, call_.exchange,
        Download::Answer{std::move(response), length(), bytes_, call_.exchange.takes_chunks()});
    directory_ = {};
    for (size_t i = 0, choice = 0; i < files_.size(); ++i) {
      while (choice + 1 < choices_.size() && choices_[choice + 1].first <= i) ++choice;
      CO_TRY_VOID(co_await send_file(choices_[choice], files_[i]));
    }
    std::string records;
    for (const File& file : files_) {
      if (!file.entry.name.empty()) records += zip_directory_record(file.entry);
      if (records.size() >= kRecordBatchBytes)
        CO_TRY_VOID(co_await write(std::exchange(records, {})));
    }
    CO_TRY_VOID(co_await write(records + zip_end(directory_)));
    co_return co_await call_.exchange.end();
  }

 private:
  struct File {
    // The name is encoded only when the file is sent. It is empty if the file was left out.
    ZipEntry entry;
    metadata::FileHandle handle;
    uint64_t changes = 0;  // the file's change counter when it was planned
  };
  struct Choice {
    std::string path;
    bool is_folder = false;
    size_t first = 0;  // the index of its first file in `files_`
  };

  Task<Result<void>> add_object(std::string bucket, std::string name,
                                metadata::ObjectVersion listed) {
    const bool only_a_name = listed.key.ends_with('/') && listed.length == 0;
    if (call_.caller.root || only_a_name) co_return co_await add_file(name, std::move(listed));
    ObjectRequest request = request_for(call_, {std::move(bucket), listed.key}, "s3:GetObject");
    auto found = to_path_result(co_await call_.objects.find(request), request);
    if (found && !found->delete_marker) co_return co_await add_file(name, *std::move(found));
    if (found || found.error().is(Code::kNotFound)) co_return Result<void>();  // deleted meanwhile
    co_return fail(found.error());
  }

  Task<Result<void>> add_file(std::string name, metadata::ObjectVersion object) {
    CO_TRY_VOID(check_needs_no_key(object, name));
    ZipEntry entry = entry_of(name, object.length, object.modified.seconds(), directory_.offset);
    count_entry(directory_, entry);
    bytes_ += sizeof(File) + entry.name.capacity();
    if (bytes_ > kPlanBytesMax)
      co_return fail(Code::kTooLarge,
                     "an archive cannot have more than these {} files; download the folders inside "
                     "one by one, or use: dogfs get -r",
                     files_.size());
    const uint64_t steps = 1 + (bytes_ / kPlanBytesStep);
    CO_TRY_VOID(co_await call_.exchange.reserve(kDownloadMemory + (steps * kPlanBytesStep)));
    entry.name = std::move(name);
    files_.push_back({std::move(entry), object.file, object.changes});
    co_return Result<void>();
  }

  // Whether no file has the path. kPrecondition: it is a directory, or one of its parents is a
  // file.
  static bool is_no_file(const Error& error) {
    return error.is(Code::kNotFound) || error.is(Code::kPrecondition);
  }

  // Finds and authorises the file that has replaced an archive entry since the archive was planned.
  Task<Result<metadata::ObjectVersion>> find_successor(Choice choice, std::string name) {
    if (!choice.is_folder) {
      CO_TRY(readable, co_await find_readable(call_, choice.path, ""));
      co_return std::move(readable.file);
    }
    const Folder folder = folder_of(choice.path).value_or(Folder());
    const std::string key = folder.prefix + name.substr(name.find('/') + 1);
    ObjectRequest request = request_for(call_, {folder.bucket, key}, "s3:GetObject");
    CO_TRY(found, to_path_result(co_await call_.objects.find(request), request));
    if (found.delete_marker)
      co_return fail(Code::kNotFound, "{} was deleted", metadata::shown(name));
    co_return std::move(found);
  }

  static std::unexpected<Error> length_is_fixed(std::string_view name) {
    return fail(Code::kNotFound, "{} changed, and the archive's length is fixed; use HTTP/1.1",
                metadata::shown(name));
  }

  // A mount changes a file in place, so the entry takes its length and time from the answer that
  // locates its bytes. Links, files that are gone, and servers without mounts give no location.
  Task<Result<std::optional<metadata::FileLocation>>> locate(File& file) {
    if (file.entry.length == 0) co_return std::nullopt;
    const metadata::InodeQuery query{.inode = {file.handle, {}}, .locate = {{0, UINT64_MAX}}};
    auto found = co_await inspect_with_tail(call_.client, query);
    if (!found && !found.error().is(Code::kUnsupported) && !found.error().is(Code::kInvalid))
      co_return fail(found.error());
    if (!found || !found->location) co_return std::nullopt;
    if (found->status.links == 0 && found->status.length < file.entry.length)
      co_return fail(Code::kNotFound, "the file was removed, and its open block with it");
    if (found->status.changes != file.changes)
      file.entry = {.length = found->status.length, .modified = found->status.modified.seconds()};
    co_return std::move(found->location);
  }

  // Sends one file of the archive. Returns false, with nothing sent, if the file is gone.
  Task<Result<bool>> send_entry(ZipEntry& entry, metadata::FileHandle handle,
                                std::optional<metadata::FileLocation> location) {
    EntrySink sink(*download_, entry);
    if (entry.length > 0) {
      GetOptions options = get_options(call_.exchange.request(), {0, entry.length});
      options.file = handle;
      options.location = std::move(location);
      options.hold = true;
      const auto read = co_await call_.client.get("/", sink, std::move(options));
      if (!read && read.error().is(Code::kNotFound) && !sink.begun()) co_return false;
      CO_TRY_VOID(read);
    }
    CO_TRY_VOID(co_await sink.end());
    count_entry(directory_, entry);
    co_return true;
  }

  Task<Result<void>> send_file(Choice choice, File& file) {
    const std::string name = std::exchange(file.entry.name, {});
    for (int attempt = 0; attempt < kFileAttemptsMax; ++attempt) {
      const uint64_t planned = file.entry.length;
      auto location = co_await locate(file);
      if (!location && !location.error().is(Code::kNotFound)) co_return fail(location.error());
      if (file.entry.length != planned && !call_.exchange.takes_chunks())
        co_return length_is_fixed(name);
      ZipEntry entry = entry_of(name, file.entry.length, file.entry.modified, directory_.offset);
      Result<bool> sent = false;
      if (location) sent = co_await send_entry(entry, file.handle, *std::move(location));
      CO_TRY_VOID(sent);
      if (*sent) {
        file.entry = std::move(entry);
        co_return Result<void>();
      }
      if (!call_.exchange.takes_chunks()) co_return length_is_fixed(name);
      const auto successor = co_await find_successor(choice, name);
      if (!successor && is_no_file(successor.error())) co_return Result<void>();
      CO_TRY_VOID(successor);
      CO_TRY_VOID(check_needs_no_key(*successor, name));
      file = {{.length = successor->length, .modified = successor->modified.seconds()},
              successor->file,
              successor->changes};
    }
    co_return fail(Code::kUnavailable, "{} is replaced faster than it can be read; try again",
                   metadata::shown(name));
  }

  Task<Result<void>> write(std::string bytes) {
    return download_->write(Buffer::take(std::move(bytes)));
  }

  RestCall& call_;
  std::vector<Choice> choices_;
  std::deque<File> files_;
  ZipDirectory directory_;  // totals of the planned archive; from send() on, of what was sent
  std::optional<Download> download_;
  uint64_t bytes_ = 0;  // the memory that `files_` takes
};

}  // namespace

Task<Result<void>> download_archive(RestCall& call) {
  const std::string path = call.parameter("path", "/");
  CO_TRY_VOID(metadata::parse_path(path));
  call.exchange.request().note->path = path;
  std::set<std::string> paths;
  for (const auto& [parameter, name] : call.query) {
    if (parameter != "name") continue;
    CO_TRY_VOID(metadata::check_name(name));
    paths.insert(path_in(path, name));
  }
  if (paths.empty()) paths.insert(path);
  // The memory of a download serves the listings until the download begins.
  static_assert(kListingMemory <= kDownloadMemory);
  CO_TRY_VOID(co_await call.exchange.reserve(kDownloadMemory + kPlanBytesStep));
  ArchivePlan plan(call);
  for (const std::string& chosen : paths) CO_TRY_VOID(co_await plan.add_path(chosen));
  HttpResponse response;
  response.headers.set("content-type", "application/zip");
  set_attachment_headers((path == "/" ? "files" : name_of(path)) + ".zip", response.headers);
  if (call.exchange.request().method == "HEAD") {
    response.headers.set("content-length", std::to_string(plan.length()));
    co_return co_await call.exchange.answer(std::move(response), {});
  }
  co_return co_await plan.send(std::move(response));
}

}  // namespace dogfs::nodes::rest
