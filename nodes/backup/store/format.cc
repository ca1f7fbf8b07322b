#include "nodes/backup/store/format.h"

#include <algorithm>

#include "core/base/coding.h"
#include "core/namespace/api/path.h"
#include "core/proto/wire_reader.h"
#include "core/proto/wire_writer.h"

namespace dogfs::backup {
namespace {

crypto::Nonce nonce_of_blob(const BlobId& id) {
  crypto::Nonce nonce{};
  std::copy_n(id.begin(), nonce.size(), nonce.begin());
  return nonce;
}

Result<Record> take_record(Decoder& in) {
  auto record = proto::WireReader::read<Record>(in.text(), "a record of a backup");
  const std::string_view ids = in.text();
  if (!record || !in.ok() || ids.size() % kBlobIdBytes != 0)
    return fail(Code::kCorrupt, "a record of the backup is malformed");
  for (size_t at = 0; at < ids.size(); at += kBlobIdBytes)
    record->blobs.push_back(blob_id_at(ids.substr(at)));
  return record;
}

}  // namespace

BlobId blob_id_at(std::string_view bytes) {
  BlobId id{};
  bytes.copy(id.data(), id.size());
  return id;
}

std::string encode_record(const Record& record) {
  Encoder out;
  out.text(proto::WireWriter::bytes_of(record));
  out.u32(static_cast<uint32_t>(record.blobs.size() * kBlobIdBytes));
  for (const BlobId& id : record.blobs) out.raw(view_of(id));
  return std::move(out).take();
}

Result<std::vector<Record>> decode_records(std::string_view bytes) {
  std::vector<Record> records;
  for (Decoder in(bytes); !in.at_end();) {
    TRY(record, take_record(in));
    if (record.name.contains('/') || record.name.empty() ||
        !metadata::parse_path('/' + record.name))
      return fail(Code::kCorrupt, "the backup has the name {}", metadata::shown(record.name));
    records.push_back(std::move(record));
  }
  return records;
}

std::string encode_manifest(const Manifest& manifest) {
  Encoder out;
  out.text(proto::WireWriter::bytes_of(manifest)).raw(encode_record(manifest.root));
  return std::move(out).take();
}

Result<Manifest> decode_manifest(std::string_view bytes) {
  Decoder in(bytes);
  auto manifest = proto::WireReader::read<Manifest>(in.text(), "a manifest");
  TRY(root, take_record(in));
  if (!manifest || !root.image.is_directory || !metadata::parse_path(manifest->path))
    return fail(Code::kCorrupt, "the manifest is malformed");
  const auto& parents = manifest->parents;
  if (!parents.empty() && parents.size() != metadata::parse_path(manifest->path)->size())
    return fail(Code::kCorrupt, "the manifest's parent directories do not match its path");
  manifest->root = std::move(root);
  return manifest;
}

BackupCipher::BackupCipher(const crypto::Key& backup_key)
    : ids_(crypto::derive(crypto::view(backup_key), "dogfs backup", "ids")),
      cipher_(crypto::derive(crypto::view(backup_key), "dogfs backup", "cipher")) {}

BlobId BackupCipher::id_of(std::string_view plain) const {
  return blob_id_at(crypto::view(ids_.of(plain)));
}

Buffer BackupCipher::seal(const BlobId& id, std::string_view plain) {
  return Buffer::written(plain.size() + crypto::kTagBytes, [&](uint8_t* out) {
    cipher_.seal(nonce_of_blob(id), view_of(id), plain, out);
  });
}

std::optional<Buffer> BackupCipher::open(const BlobId& id, std::string_view sealed) {
  if (sealed.size() <= crypto::kTagBytes) return std::nullopt;
  MutableBuffer plain(sealed.size() - crypto::kTagBytes);
  if (!cipher_.open(nonce_of_blob(id), view_of(id), sealed, plain.data())) return std::nullopt;
  return std::move(plain).freeze();
}

Buffer BackupCipher::seal_document(std::string_view name, std::string_view plain) {
  Encoder named;
  named.text(name).raw(plain);
  const BlobId id = id_of(named.bytes());
  return Buffer::join(std::array{Buffer::copy(view_of(id)), seal(id, named.bytes())});
}

std::optional<Buffer> BackupCipher::open_document(std::string_view name, std::string_view sealed) {
  const auto named = open(blob_id_at(sealed), sealed.substr(std::min(sealed.size(), kBlobIdBytes)));
  if (!named) return std::nullopt;
  Decoder in(named->text());
  if (in.text() != name) return std::nullopt;
  return named->suffix(named->size() - in.remaining());
}

std::string key_fingerprint(const crypto::Key& backup_key) {
  const crypto::Key derived =
      crypto::derive(crypto::view(backup_key), "dogfs backup", "fingerprint");
  return crypto::to_hex(crypto::view(derived).substr(0, 8));
}

}  // namespace dogfs::backup
