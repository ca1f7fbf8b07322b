#pragma once
// Repository: the backups in one Store, as one command reads them with their key. Call open()
// first, and read manifests before load_index(), so that the index has all that they name. One
// thread; any number of reads at a time. Errors: those of the Store; kCorrupt names the object.

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/env/env.h"
#include "nodes/backup/store/blob_index.h"
#include "nodes/backup/store/store.h"

namespace dogfs::backup {

// Larger blobs are encrypted off the event loop, and read by a request of their own.
inline constexpr size_t kSmallBlobBytes = 128 * limits::kKiB;

// A download can be bad while the object is intact, and a repair deletes damaged objects.
inline constexpr int kReadsBeforeDamage = 3;

struct RepositoryOptions {
  crypto::Key key{};
  std::function<void(const std::string&)> notice = [](const std::string&) {};
  size_t pack_bytes = 16 * limits::kMiB;
  size_t chunk_bytes = limits::kMiB;
  Duration lock_silence = 20s;  // after which a lock is taken over
};

struct Manifests {
  std::vector<Manifest> intact;   // by number
  std::vector<Manifest> damaged;  // only their numbers and objects
  uint64_t last_number = 0;
};

// Whether the object is at fault, and not the way to the store.
inline bool is_damage(const Error& error) {
  return error.is(Code::kCorrupt) || error.is(Code::kNotFound);
}

class Repository {
 public:
  Repository(Env& env, Store& store, RepositoryOptions options);

  Env& env() { return env_; }
  Store& store() { return store_; }
  const RepositoryOptions& options() const { return options_; }
  Sealer& sealer() { return sealer_; }
  BlobIndex& index() { return index_; }

  // kNotFound: the store has no backups. kDenied: they have another key. kUnsupported: a newer
  // release wrote them.
  Task<Result<void>> open();
  // Under the lock: writes the object `format` unless it is intact.
  Task<Result<void>> create();
  // Random; empty while `format` is missing or damaged.
  const std::string& id() const { return id_; }

  // 32 random hexadecimal digits.
  std::string new_name();
  // By name, and without the objects that other programs have put there.
  Task<Result<std::vector<StoredObject>>> list(std::string folder);
  Task<Result<void>> put_document(std::string name, std::string plain);
  Task<Result<Buffer>> get_document(std::string name);
  Task<Result<Manifests>> manifests(std::string folder = "backups");

  // A new backup must not rely on doomed packs.
  enum class Doomed : uint8_t { kRead, kIgnored };
  Task<Result<void>> load_index(Doomed doomed);
  // Repeats the tables of the packs that are not cached in index/, if they are so many.
  static constexpr size_t kUncachedPacksMax = 16;
  Task<Result<void>> cache_index(size_t packs_min = kUncachedPacksMax);
  // The objects of doomed/ that load_index() has read.
  const std::vector<StoredObject>& doomed_lists() const { return doomed_lists_; }
  // `end`: the last bytes of the pack. Nothing: they do not hold its intact table.
  std::optional<Buffer> table_in(const Pack& pack, std::string_view end);

  Task<Result<Buffer>> read(BlobId id);
  uint64_t bytes_read() const { return bytes_read_; }

 private:
  struct Window;
  Task<Result<void>> list_packs();
  Task<Result<void>> load_caches();
  Task<Result<void>> load_table(size_t number);
  Task<Result<Buffer>> read_range(uint32_t pack, ObjectRange range);
  Task<Result<Buffer>> read_window(uint32_t pack, uint64_t offset);
  Task<Result<Buffer>> read_sealed(PackedBlob blob);
  Pack* find_pack(std::string_view name, size_t* number = nullptr);

  Env& env_;
  Store& store_;
  const RepositoryOptions options_;
  Sealer sealer_;
  BlobIndex index_;
  std::string id_;
  std::vector<StoredObject> doomed_lists_;
  std::list<std::shared_ptr<Window>> windows_;  // the last that was used comes first
  uint64_t bytes_read_ = 0;
};

// Calls `work` for each index below `count`, some at a time, until a call fails.
Task<Result<void>> try_each(Env& env, size_t at_once, size_t count,
                            std::function<Task<Result<void>>(size_t)> work);

}  // namespace dogfs::backup
