#pragma once
// The values in a store, their bytes and encryption (tools/manual/internals/backup-format.md).
// Pure. Decoders accept untrusted bytes, and return kCorrupt for malformed input.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/crypto/aead.h"
#include "core/crypto/mac.h"
#include "core/namespace/api/images/entry_image.h"
#include "core/namespace/api/images/entry_order.h"
#include "nodes/client/procedures/restoring/saved_entry.h"

namespace dogfs::backup {

inline constexpr uint32_t kBackupFormat = 1;

using procedures::BlobId;
using procedures::kBlobIdBytes;
inline std::string_view view_of(const BlobId& id) { return {id.data(), id.size()}; }
BlobId blob_id_at(std::string_view bytes);

using Record = procedures::SavedEntry;
using metadata::is_history;
using metadata::rank_of;

std::string encode_record(const Record& record);
Result<std::vector<Record>> decode_records(std::string_view bytes);

struct Manifest {
  uint64_t number = 0;  // rises with each backup of the store
  ClusterId cluster = {};
  std::string path = {};
  WallTime taken = {};
  uint64_t files = 0;
  uint64_t bytes = 0;
  uint64_t unreadable = 0;  // files that are missing; only a backup without any is complete
  Record root = {};
  // The directories above `path`, from "/" down to its parent. Empty in older backups.
  std::vector<metadata::EntryImage> parents = {};
  std::string store_path =
      {};  // where the cluster held the store itself, whose objects are left out
  std::vector<std::string> settings = {};  // procedures::unrestored_settings() of the cluster
  std::string object = {};  // the manifest's object name in the store; not serialised

  bool is_complete() const { return unreadable == 0; }
  void describe(auto& fields) {
    fields(1, "number", number);
    fields(2, "cluster", cluster);
    fields(3, "path", path, limits::kPathBytesMax);
    fields(4, "taken", taken);
    fields(5, "files", files);
    fields(6, "bytes", bytes);
    fields(7, "unreadable", unreadable);
    fields(8, "parents", parents, limits::kPathDepthMax);
    fields(9, "store_path", store_path, limits::kPathBytesMax);
    fields(10, "settings", settings, limits::kListPageMax, 2 * limits::kPathBytesMax);
  }
};

std::string encode_manifest(const Manifest& manifest);
Result<Manifest> decode_manifest(std::string_view bytes);

// Encrypts and decrypts with keys derived from a backup key. One thread at a time.
class BackupCipher {
 public:
  explicit BackupCipher(const crypto::Key& backup_key);

  BlobId id_of(std::string_view plain) const;
  // Deterministic: equal blobs give equal ciphertext, which is crypto::kTagBytes longer.
  Buffer seal(const BlobId& id, std::string_view plain);
  std::optional<Buffer> open(const BlobId& id, std::string_view sealed);
  // A document is an encrypted object that decrypts only under its own object name.
  Buffer seal_document(std::string_view name, std::string_view plain);
  std::optional<Buffer> open_document(std::string_view name, std::string_view sealed);

 private:
  crypto::Mac ids_;
  crypto::Aead cipher_;
};

// Tells keys apart, and reveals nothing of them.
std::string key_fingerprint(const crypto::Key& backup_key);

}  // namespace dogfs::backup
