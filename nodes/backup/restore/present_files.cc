#include "nodes/backup/restore/present_files.h"

#include "core/base/digest.h"
#include "core/base/outcome.h"
#include "core/namespace/api/images/restored_label.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "nodes/backup/file_saver.h"
#include "nodes/client/procedures/restoring/wanted_images.h"

namespace dogfs::backup {
namespace {

using procedures::version_id_of;

uint64_t digest_of_form(const metadata::EntryImage& image) {
  const Record form{.image = {.type = image.type,
                              .device = image.device,
                              .target = image.target,
                              .length = image.length,
                              .customer_segments = image.customer_segments}};
  return Digest().add(encode_record(form)).value();
}

std::pair<uint64_t, uint64_t> key_of_offer(const std::string& path,
                                           const metadata::EntryImage& image) {
  const auto etag =
      find_label(image.attributes.labels, metadata::LabelKind::kHeader, metadata::kEtagLabel);
  const auto object = metadata::key_of_path(path).value_or(metadata::BucketKey{"", path});
  return {Digest().add(etag.value_or("")).add(digest_of_form(image)).value(),
          Digest().add(object.bucket).add(object.key).add(version_id_of(image)).value()};
}

}  // namespace

PresentFile::PresentFile(std::string where, const metadata::ImageFound& found, bool is_versioned)
    : path(std::move(where)),
      version(is_versioned ? version_id_of(found.image) : ""),
      fingerprint(found.fingerprint),
      encryption_key(found.image.layout.encryption_key.value_or("")),
      file(found.file),
      contents(found.contents),
      form(digest_of_form(found.image)),
      has_holes(found.has_holes),
      has_links(found.more_names > 0),
      is_locked(counts_as_locked(found.image.attributes.labels)) {}

BlobId PresentFiles::bytes_id_of(const Record& record) {
  const metadata::EntryImage& image = record.image;
  const Record bytes{.image = {.layout = {.encryption_key = image.layout.encryption_key},
                               .type = image.type,
                               .device = image.device,
                               .target = image.target,
                               .length = image.length,
                               .customer_segments = image.customer_segments,
                               .holes = image.holes},
                     .link_group = record.link_group,
                     .blobs = record.blobs};
  return repository_.sealer().id_of(encode_record(bytes));
}

std::string PresentFiles::fingerprint_of(const Record& record) {
  return crypto::to_hex(view_of(bytes_id_of(record)));
}

void PresentFiles::offer(const PresentFile& file, const metadata::EntryImage& image) {
  offered_.emplace(key_of_offer(file.path, image), file);
}

const PresentFile* PresentFiles::find_offered(const std::string& path, const Record& record) const {
  if (offered_.empty()) return nullptr;
  const auto key = key_of_offer(path, record.image);
  auto found = offered_.find(key);
  if (found == offered_.end()) found = offered_.lower_bound({key.first, 0});
  return found != offered_.end() && found->first.first == key.first ? &found->second : nullptr;
}

bool PresentFiles::reserve(const PresentFile& file, const Record& record) {
  const BlobId id = bytes_id_of(record);
  return reserved_.try_emplace({file.contents, file.form}, id).first->second == id;
}

Task<bool> PresentFiles::compare(PresentFile file, Record record) {
  // A locked file cannot be replaced, so it keeps its encryption.
  const bool lacks_key = !file.is_locked && record.image.layout.encryption_key.value_or(
                                                file.encryption_key) != file.encryption_key;
  if (file.form != digest_of_form(record.image) || (file.has_links && record.link_group == 0) ||
      lacks_key)
    co_return false;
  const std::pair comparison(FileState(file.contents, file.form), bytes_id_of(record));
  if (unequal_.contains(comparison)) co_return false;
  if (reserved_.contains(comparison.first)) co_return reserve(file, record);
  const metadata::ImageFound found{
      .image = record.image, .file = file.file, .has_holes = file.has_holes};
  const auto same = co_await check_saved_bytes(repository_, client_, found, record);
  if (same) co_return reserve(file, record);
  if (!is_transient(same.error())) unequal_.insert(comparison);
  co_return false;
}

Task<Result<void>> PresentFiles::adopt(PresentFile file, Record record) {
  const metadata::LabelChange label{
      metadata::LabelKind::kXattr, std::string(metadata::kRestoredLabel),
      metadata::restored_seal(file.contents, record.image.length) + fingerprint_of(record)};
  if (const auto object = metadata::key_of_path(file.path); object && !file.version.empty()) {
    const metadata::ChangeObject change{{{object->bucket}, object->key, file.version}, {label}};
    CO_TRY_VOID(co_await client_.change_objects(change));
    co_return Result<void>();
  }
  // The restore may have given the path to another file, which must keep its own label.
  CO_TRY(found, co_await client_.attributes(file.path));
  if (found.id != file.file.file) co_return fail(Code::kNotFound, "the file was replaced");
  metadata::SetAttributes change{.path = file.path, .labels = {label}};
  if (!file.has_links) change.version = found.version();
  CO_TRY_VOID(co_await client_.set_attributes(std::move(change)));
  co_return Result<void>();
}

}  // namespace dogfs::backup
