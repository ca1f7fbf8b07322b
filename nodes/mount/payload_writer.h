#pragma once
// PayloadWriter: stores the bytes of one write before they are committed: in the entry, in a pack
// or as an upload. Each payload of an encrypted file is a segment with a fresh seed. Owned by the
// WriteBack; one thread; any number of calls at a time.

#include <memory>
#include <vector>

#include "core/encryption/data_keys.h"
#include "nodes/client/put/staged_bytes.h"
#include "nodes/mount/cluster_calls.h"

namespace dogfs::mount {

using nodes::StorageMethod;

struct StoredPayload {
  StorageMethod way = StorageMethod::kInline;
  metadata::ContentChange change = {};  // where the bytes are stored; the caller adds the ranges
  std::optional<metadata::KeyReference> key = {};
  std::unique_ptr<nodes::Lease> lease = nullptr;  // hand_over() once the entry may have committed
};

class PayloadWriter {
 public:
  PayloadWriter(MountParts& parts, ClusterCalls& calls) : parts_(parts), calls_(calls) {}

  // Stores the bytes by the first suitable method, starting with `first`.
  Task<MountResult<StoredPayload>> store(InodePointer inode, std::vector<Buffer> bytes,
                                         StorageMethod first, bool waits_for_space = true);
  // Files up to this length have their bytes in the metadata.
  Task<MountResult<uint32_t>> inline_bytes();

 private:
  using Key = std::optional<encryption::DataKey>;

  Task<MountResult<Key>> choose_key(InodePointer inode);

  MountParts& parts_;
  ClusterCalls& calls_;
};

}  // namespace dogfs::mount
