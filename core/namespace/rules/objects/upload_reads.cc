// The queries of object_reads.h that list multipart uploads and their parts.

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/rules/encryption/encrypted_files.h"
#include "core/namespace/rules/objects/key_page.h"
#include "core/namespace/rules/objects/multipart.h"
#include "core/namespace/rules/objects/object_reads.h"
#include "core/namespace/rules/objects/request_checks.h"
#include "core/namespace/store/access/object_rows.h"

namespace dogfs::metadata {
namespace {

// Maps upload directories to their names, the only place where old uploads store their ids.
std::map<InodeId, std::string> names_of_uploads(const Tables& tables, InodeId uploads) {
  std::map<InodeId, std::string> out;
  for (auto at = tables.next_entry(uploads, ""); at; at = tables.next_entry(uploads, at->name))
    out.emplace(at->dentry.id, at->name);
  return out;
}

// Merges the uploads directories of a bucket by key.
class UploadReader {
 public:
  UploadReader(const Tables& tables, InodeId bucket, const std::string& floor) : tables_(tables) {
    for (const DentryRow& uploads : uploads_directories(tables, bucket)) {
      all_ = &multipart_uploads(tables, uploads.id);
      add_head(uploads.id, floor);
    }
  }

  // The least key with an upload from `floor` on. `floor` must not decrease.
  std::optional<std::string> seek(const std::string& floor) {
    while (!heads_.empty() && heads_.begin()->first < floor) {
      const InodeId uploads = heads_.begin()->second;
      heads_.erase(heads_.begin());
      add_head(uploads, floor);
    }
    return heads_.empty() ? std::nullopt : std::optional(heads_.begin()->first);
  }

  // The uploads of the key that seek() has found, by upload id.
  std::map<std::string, BegunUpload> of_key(const std::string& key) {
    std::map<std::string, BegunUpload> out;
    for (const auto& [head, uploads] : heads_) {
      if (head != key) break;
      add_uploads(uploads, key, out);
    }
    return out;
  }

 private:
  void add_head(InodeId uploads, const std::string& floor) {
    const auto at = all_->lower_bound({uploads, floor, {}});
    if (at != all_->end() && at->uploads == uploads) heads_.emplace(at->key, uploads);
  }

  void add_uploads(InodeId uploads, const std::string& key,
                   std::map<std::string, BegunUpload>& out) {
    for (auto at = all_->lower_bound({uploads, key, {}});
         at != all_->end() && at->uploads == uploads && at->key == key; ++at) {
      DirectoryRow row = *tables_.directory(at->id);
      const std::string id = id_of(*at, row.attributes.labels);
      std::erase_if(row.attributes.labels, std::not_fn(is_listed_label));
      out[id] = {key, id, row.modified, std::move(row.attributes.labels)};
    }
  }

  std::string id_of(const MultipartUpload& upload, const Labels& labels) {
    std::string id = find_label(labels, LabelKind::kXattr, kUploadLabel).value_or("");
    const auto named = id.empty() ? std::nullopt : tables_.dentry(upload.uploads, id);
    if (named && named->id == upload.id) return id;
    if (!names_.contains(upload.id)) names_.merge(names_of_uploads(tables_, upload.uploads));
    return names_[upload.id];
  }

  const Tables& tables_;
  const std::set<MultipartUpload>* all_ = nullptr;   // the index of all multipart uploads
  std::set<std::pair<std::string, InodeId>> heads_;  // the next key of each directory
  std::map<InodeId, std::string> names_;
};

}  // namespace

QueryResponse answer_query(const Tables& tables, const UploadsQuery& query) {
  const FoundBucket bucket = find_bucket(tables, query.bucket);
  const KeyRange& range = query.range;
  if (!bucket.id || range.limit == 0) return KeyListing{bucket.outcome};
  KeyPage page(range);
  UploadReader reader(tables, bucket.id, page.floor());
  for (std::string floor = page.floor(); !page.out.more;) {
    const auto key = reader.seek(floor);
    if (!key || !key->starts_with(range.prefix)) break;
    const auto common = page.common_prefix(*key);
    floor = common ? *common + kBehindAllKeys : *key + '\0';
    if (common) {
      page.takes_prefix(*common);
      continue;
    }
    for (auto& [id, upload] : reader.of_key(*key)) {
      if (*key == range.after && id <= range.after_id) continue;
      if (!page.takes(*key, id, bytes_of(upload.labels))) break;
      page.out.uploads.push_back(std::move(upload));
    }
  }
  return std::move(page.out);
}

QueryResponse answer_query(const Tables& tables, const PartsQuery& query) {
  const FoundBucket bucket = find_bucket(tables, query.name.bucket);
  if (!bucket.id) return PartListing{bucket.outcome};
  const InodeId upload = find_upload(tables, bucket.id, query.name.key, query.upload);
  if (!upload) return PartListing{ObjectOutcome::kNoSuchUpload};
  DirectoryRow row = *tables.directory(upload);
  PartListing out{
      .upload = {query.name.key, query.upload, row.modified, std::move(row.attributes.labels)}};
  const auto after = std::min<uint32_t>(query.after, limits::kPartsMax);
  for (auto at = tables.next_entry(upload, part_name(after)); at;
       at = tables.next_entry(upload, at->name)) {
    const auto number = part_number(at->name);
    if (!number || at->dentry.kind != EntryKind::kFile) continue;
    out.more = out.parts.size() >= query.limit;
    if (out.more) break;
    Version part{.dentry = at->dentry, .row = *tables.file(at->dentry.file())};
    // Truncate the ETag and labels to fit the answer. Only parts made outside S3 are affected.
    std::string etag = part.etag().substr(0, 64);
    Labels& labels = part.row.attributes.labels;
    std::erase_if(labels, [](const Label& label) {
      return !is_checksum(label) || label.name.size() + label.value.size() > 192;
    });
    labels.resize(std::min<size_t>(labels.size(), 1));
    out.parts.push_back({*number, at->dentry.id, part.row.length(),
                         static_cast<uint32_t>(part.row.extents.size()), part.row.modified,
                         std::move(etag), std::move(labels), encryption_of(tables, part.row)});
  }
  return out;
}

}  // namespace dogfs::metadata
