#include "nodes/client/encryption/existing_files.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "core/env/nursery.h"
#include "core/namespace/api/cluster_version.h"
#include "nodes/client/directory_pages.h"
#include "nodes/client/encryption/stored_files.h"
#include "nodes/client/snapshots/snapshot_parts.h"
#include "nodes/transport/directory_layouts.h"

namespace dogfs::nodes {
namespace {

constexpr int kEncryptionPassesMax = 4;
constexpr size_t kRewritesAtOnce = 16;
// Larger files are rewritten one at a time, which bounds the memory.
constexpr uint64_t kParallelRewriteBytesMax = 2 * limits::kMiB;
// A rewrite stores the zeros of holes, up to this amount in a file.
constexpr uint64_t kFilledHoleBytesMax = 64 * limits::kMiB;

bool is_at_or_below(const std::string& path, const std::string& directory) {
  return directory == "/" || path == directory || path.starts_with(directory + '/');
}

void add_remaining(RemainingFiles& remaining, uint64_t bytes, std::string example) {
  ++remaining.files;
  remaining.bytes += bytes;
  if (remaining.examples.size() < RemainingFiles::kExamplesMax)
    remaining.examples.push_back(std::move(example));
}

std::string name_in_report(const StoredFile& file) {
  return file.object ? fmt::format("{} (version {})", file.path, file.object->version) : file.path;
}

class ExistingFiles {
 public:
  ExistingFiles(Env& env, Client& client, std::string path, EncryptionOptions options)
      : env_(env), client_(client), path_(std::move(path)), options_(std::move(options)) {}

  // Files change and move during a pass, so passes repeat until one finds no work.
  Task<Result<EncryptionReport>> run() {
    for (again_ = true; again_ && passes_ < kEncryptionPassesMax;) {
      CO_TRY_VOID(co_await begin_pass());
      CO_TRY_VOID(co_await walk_stored_files(client_, path_, visitor(&ExistingFiles::take_page)));
    }
    CO_TRY_VOID(co_await scan_trash());
    CO_TRY_VOID(co_await scan_buckets());
    CO_TRY_VOID(co_await scan_snapshots());
    co_return std::move(report_);
  }

 private:
  using Page = std::vector<StoredFile>;

  StoredFileVisitor visitor(Task<Result<void>> (ExistingFiles::*visit)(Page)) {
    return {[this, visit](Page page) { return (this->*visit)(std::move(page)); },
            [this](const std::string& path, const Error& error) {
              note_failure({.path = path}, error);
            }};
  }

  Task<Result<void>> begin_pass() {
    CO_TRY(ring, co_await client_.key_ring());
    // Clients, this client included, follow a new policy or key only after this time.
    if (ring.keys.size() != names_.size()) co_await env_.sleep(kLayoutLifetime);
    for (const metadata::RingKey& key : ring.keys) {
      names_[key.id] = key.name;
      newest_[key.name] = key.id;
    }
    CO_TRY(status, co_await client_.cluster_status());
    const metadata::Counters& counters = status.counters;
    report_.running_puts = has_rotations() ? counters.uploads : 0;
    report_.unused_pack_bytes =
        counters.pack_bytes - std::min(counters.pack_bytes, counters.packed_bytes);
    report_.remaining = {};
    report_.customer_keys = 0;
    report_.special_files = 0;
    again_ = false;
    ++passes_;
    co_return check_can_rewrite(status.settings.cluster_version);
  }

  bool has_rotations() const { return names_.size() > newest_.size(); }

  // Whether a file with this key must be re-encrypted. `required` is a key name, or empty for any.
  bool is_outdated(uint32_t key, const std::string& required) const {
    const auto name = names_.find(key);
    if (name == names_.end()) return false;
    return newest_.at(name->second) != key || (!required.empty() && required != name->second);
  }

  // Each segment of a joined file has a key of its own, and a listing shows only the first.
  Task<Result<bool>> has_outdated_key(StoredFile file, std::string required,
                                      Client* view = nullptr) {
    if (!file.encryption || file.encryption->key.by_customer() || file.length == 0) co_return false;
    if (is_outdated(file.encryption->key.ring_key, required)) co_return true;
    if (!has_rotations() && required.empty()) co_return false;
    for (uint64_t offset = 0; offset < file.length;) {
      CO_TRY(location, co_await (view != nullptr ? *view : client_).locate(file.handle, offset));
      const uint64_t asked = offset;
      for (const metadata::LocatedSegment& located : location.segments) {
        if (is_outdated(located.segment.key.ring_key, required)) co_return true;
        offset = located.offset + located.segment.length;
      }
      for (const metadata::LocatedPiece& piece : location.pieces) {
        if (piece.sealed && is_outdated(piece.sealed->key.ring_key, required)) co_return true;
        offset = piece.offset + piece.length;
      }
      if (offset <= asked) break;  // the file was truncated meanwhile
    }
    co_return false;
  }

  Task<Result<void>> take_page(Page page) {
    Page small;
    Page large;
    for (; !page.empty(); page.pop_back()) {
      Page& lane = page.back().length <= kParallelRewriteBytesMax ? small : large;
      lane.push_back(std::move(page.back()));
    }
    co_await nursery(env_, [&](Nursery& children) {
      for (size_t i = std::min(kRewritesAtOnce, small.size()); i > 0; --i)
        children.spawn(take_files(small));
      children.spawn(take_files(large));
      return children.join();
    });
    co_return outcome_;
  }

  Task<> take_files(Page& left) {
    while (outcome_ && !left.empty()) {
      const StoredFile file = std::move(left.back());
      left.pop_back();
      auto done = co_await take_file(file);
      if (!done) done = co_await handle_file_failure(file, done.error());
      if (!done) outcome_ = std::move(done);
    }
  }

  std::string required_key(const StoredFile& file) const {
    return file.directory_key == options_.key_name ? options_.key_name : "";
  }

  std::string key_for(const StoredFile& file) const {
    return file.encryption && required_key(file).empty() ? file.encryption->key_name
                                                         : file.directory_key;
  }

  Task<Result<void>> take_file(StoredFile file) {
    if (file.encryption && file.encryption->key.by_customer()) ++report_.customer_keys;
    if (file.special) ++report_.special_files;
    CO_TRY(outdated, co_await has_outdated_key(file, required_key(file)));
    if (!outdated && !file.has_plain_bytes()) co_return Result<void>();
    if (key_for(file).empty()) {
      add_remaining(report_.remaining.unencrypted_directories, file.length, name_in_report(file));
      co_return Result<void>();
    }
    if (file.object) {
      CO_TRY(now, co_await reload_stored_file(client_, file));
      file.locked = now && now->locked;
    }
    if (file.locked) {
      add_remaining(report_.remaining.locked, file.length, name_in_report(file));
      co_return Result<void>();
    }
    if (file.appending) {  // the next pass will know the file's length
      CO_TRY_VOID(co_await client_.close_appends(file.handle));
      co_return fail(Code::kUnavailable, "it is being appended to");
    }
    CO_TRY(skipped, co_await skip_file_of_mount(file));
    if (skipped) co_return Result<void>();
    CO_TRY(pack, co_await pack_of(file));
    PutOptions put;
    if (options_.begins) put.progress = options_.begins(file.path);
    CO_TRY_VOID(co_await rewrite_stored_file(client_, file, key_for(file), std::move(put)));
    ++(outdated ? report_.rekeyed : report_.encrypted);
    if (file.object) ++report_.versions;
    report_.bytes += file.length;
    if (pack) {
      add_remaining(report_.packed, file.length, name_in_report(file));
      packs_.insert(*pack);
      report_.packs = packs_.size();
    }
    again_ = true;
    co_return Result<void>();
  }

  // Returns true if a rewrite would harm the file, and the report says so. The leader refuses a
  // file that a mount has open.
  Task<Result<bool>> skip_file_of_mount(StoredFile file) {
    if (file.linked) {
      add_remaining(report_.remaining.hard_links, file.length, name_in_report(file));
      co_return true;
    }
    if (file.object && !file.encryption && file.length <= limits::kPathBytesMax) {
      CO_TRY(location, co_await client_.locate(file.handle, 0));
      if (location.type == metadata::FileType::kRegular) co_return false;
      ++report_.special_files;
      co_return true;
    }
    if (file.length <= kFilledHoleBytesMax) co_return false;
    CO_TRY(holes, co_await hole_bytes(file));
    if (holes <= kFilledHoleBytesMax) co_return false;
    if (holes < file.length)
      add_remaining(report_.remaining.sparse, file.length - holes, name_in_report(file));
    co_return true;
  }

  Task<Result<uint64_t>> hole_bytes(StoredFile file) {
    uint64_t holes = 0;
    for (uint64_t offset = 0; offset < file.length;) {
      CO_TRY(location, co_await client_.locate(file.handle, offset));
      if (location.pieces.empty()) break;
      for (const metadata::LocatedPiece& piece : location.pieces)
        if (piece.is_hole()) holes += piece.length;
      offset = location.pieces.back().offset + location.pieces.back().length;
    }
    co_return holes;
  }

  // Returns the block that a small file shares with other files, if any. This is a guess, which may
  // also match a small file that was appended to or truncated.
  Task<Result<std::optional<BlockId>>> pack_of(StoredFile file) {
    if (file.length > limits::kPackedBytesMax) co_return std::nullopt;
    CO_TRY(location, co_await client_.locate(file.handle, 0));
    for (const metadata::LocatedBlock& block : location.blocks)
      if (block.log || block.length < block.block_length) co_return std::optional(block.block);
    co_return std::nullopt;
  }

  // Handles one file's failure. Returns an error only if all other files would fail, too.
  Task<Result<void>> handle_file_failure(StoredFile file, Error error) {
    CO_TRY_VOID(co_await client_.check_key(key_for(file)));
    const auto now = co_await reload_stored_file(client_, file);
    const bool changed =
        now && (!*now || (*now)->handle != file.handle || (*now)->changes != file.changes ||
                (*now)->appending != file.appending);
    if (changed && passes_ < kEncryptionPassesMax)
      again_ = true;
    else
      note_failure(file, error);
    co_return Result<void>();
  }

  void note_failure(const StoredFile& file, const Error& error) {
    if (report_.remaining.failed.files == 0) report_.failure = error.code;
    add_remaining(report_.remaining.failed, file.length,
                  fmt::format("{}: {}", name_in_report(file), error.message));
  }

  Task<Result<void>> scan_trash() {
    for (DirectoryPages pages(client_, "/.trash"); !pages.at_end();) {
      const auto entries = co_await pages.next();
      if (!entries) co_return ignore_if_removed(entries.error());
      for (const metadata::ListEntry& entry : *entries) {
        const auto surveyed = co_await scan_trash_entry(entry);
        if (!surveyed) CO_TRY_VOID(ignore_if_removed(surveyed.error()));
      }
    }
    co_return Result<void>();
  }

  static Result<void> ignore_if_removed(const Error& error) {
    if (error.is(Code::kNotFound) || error.is(Code::kPrecondition)) return {};
    return fail(error);
  }

  // A trash entry of unknown origin may be from this tree.
  Task<Result<void>> scan_trash_entry(metadata::ListEntry entry) {
    const std::string was = entry.attributes.removed ? entry.attributes.removed->path : path_;
    std::string place = "/.trash/" + entry.name;
    if (is_at_or_below(path_, was))
      place += path_.substr(was.size());
    else if (!is_at_or_below(was, path_))
      co_return Result<void>();
    listed_bytes_ = 0;
    CO_TRY_VOID(co_await walk_stored_files(client_, place, visitor(&ExistingFiles::count_removed)));
    if (entry.attributes.kind == metadata::EntryKind::kFile) co_return Result<void>();
    // No listing shows the noncurrent versions of a removed bucket.
    CO_TRY(all, co_await client_.use(place));
    if (all.use.use.bytes > listed_bytes_)
      add_remaining(report_.remaining.trash, all.use.use.bytes - listed_bytes_,
                    place + " (noncurrent versions, not examined)");
    co_return Result<void>();
  }

  Task<Result<void>> count_removed(Page page) {
    for (const StoredFile& file : page) {
      listed_bytes_ += file.length;
      CO_TRY(outdated, co_await has_outdated_key(file, ""));
      if (outdated || file.has_plain_bytes())
        add_remaining(report_.remaining.trash, file.length, file.path);
    }
    co_return Result<void>();
  }

  Task<Result<void>> scan_snapshots() {
    CO_TRY(parts, co_await snapshot_parts(client_, path_));
    for (const SnapshotPart& part : parts) {
      const auto view = client_.at_snapshot(part.snapshot.number);
      const auto walked = co_await walk_stored_files(
          *view, part.top,
          {[&](Page page) { return stop_at_old_bytes(*view, std::move(page)); },
           [](const std::string&, const Error&) {}});
      if (!walked && walked.error().is(Code::kExists))
        report_.snapshots.push_back(part.snapshot);
      else if (!walked)
        CO_TRY_VOID(ignore_if_removed(walked.error()));
    }
    co_return Result<void>();
  }

  Task<Result<void>> stop_at_old_bytes(Client& view, Page page) {
    for (const StoredFile& file : page) {
      CO_TRY(outdated, co_await has_outdated_key(file, "", &view));
      if (outdated || file.has_plain_bytes())
        co_return fail(Code::kExists, "the file is plain, or has an older key");
    }
    co_return Result<void>();
  }

  Task<Result<void>> scan_buckets() {
    if (path_ != "/") {
      const std::string folder = path_ + '/';
      const size_t end = folder.find('/', 1);
      co_return co_await scan_uploads(folder.substr(1, end - 1), folder.substr(end + 1));
    }
    for (DirectoryPages pages(client_, "/"); !pages.at_end();) {
      CO_TRY(entries, co_await pages.next());
      for (const metadata::ListEntry& entry : entries)
        if (entry.attributes.kind == metadata::EntryKind::kDirectory)
          CO_TRY_VOID(co_await scan_uploads(entry.name, ""));
    }
    co_return Result<void>();
  }

  Task<Result<void>> scan_uploads(std::string bucket, std::string prefix) {
    metadata::UploadsQuery query{{bucket}, {.prefix = std::move(prefix)}};
    for (bool more = true; more;) {
      CO_TRY(page, co_await client_.ask_objects<metadata::KeyListing>(query));
      for (const metadata::BegunUpload& upload : page.uploads)
        CO_TRY_VOID(co_await scan_parts(bucket, upload));
      more = page.more;
      query.range.after = page.last;
      query.range.after_id = page.last_id;
    }
    co_return Result<void>();
  }

  Task<Result<void>> scan_parts(std::string bucket, metadata::BegunUpload upload) {
    const metadata::PartsQuery query{
        .name = {{bucket}, upload.key}, .upload = upload.id, .limit = limits::kPartsMax};
    CO_TRY(found, co_await client_.ask_objects<metadata::PartListing>(query));
    for (const metadata::UploadedPart& part : found.parts)
      if (part.length > 0 && (!part.encryption || is_outdated(part.encryption->key.ring_key, "")))
        add_remaining(report_.remaining.upload_parts, part.length,
                      fmt::format("/{}/{} (part {} of upload {})", bucket, upload.key, part.number,
                                  upload.id));
    co_return Result<void>();
  }

  Env& env_;
  Client& client_;
  const std::string path_;
  const EncryptionOptions options_;
  std::map<uint32_t, std::string> names_;   // the names of the ring's keys, by id
  std::map<std::string, uint32_t> newest_;  // the newest version of each key name
  std::set<BlockId> packs_;
  EncryptionReport report_;
  Result<void> outcome_;
  uint64_t listed_bytes_ = 0;  // bytes listed so far in the current trash entry
  int passes_ = 0;
  bool again_ = false;
};

}  // namespace

Result<void> check_can_rewrite(uint32_t cluster_version) {
  if (cluster_version >= metadata::kKeyReplacementVersion) return {};
  return fail(Code::kUnsupported,
              "encrypting existing files needs cluster version {}, this cluster is at {}; when all "
              "servers run a build that knows it: dogfs admin upgrade",
              metadata::kKeyReplacementVersion, cluster_version);
}

Task<Result<EncryptionReport>> encrypt_existing(Env& env, Client& client, std::string path,
                                                EncryptionOptions options) {
  ExistingFiles files(env, client, std::move(path), std::move(options));
  co_return co_await files.run();
}

}  // namespace dogfs::nodes
