#pragma once
// Packer: appends the bytes of small files to packs (core/namespace/rules/blocks/packs.h), one
// record each. The caller then makes a file of them (PutPacked); until it does, nothing references
// them, so a failure here has no visible effect. Owned by a Client and shared with its views, who
// all use the same pack of a policy. One thread; any number of calls at a time.

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/base/time.h"
#include "core/env/event.h"
#include "core/env/task.h"
#include "core/namespace/api/commands.h"
#include "core/placement/policy.h"
#include "nodes/transport/directory_layouts.h"
#include "nodes/transport/server_health.h"
#include "nodes/transport/session.h"

namespace dogfs::rpc {
class Client;
}

namespace dogfs::nodes {

class Appender;

// Where a small file's acknowledged bytes are stored in a pack.
struct PackedBytes {
  metadata::FileHandle pack;
  BlockId block;
  uint64_t block_offset = 0;
  std::string receipt{};  // for a user: the primary's signed proof of these bytes
};

class Packer {
 public:
  struct Parts {
    Env& env;
    rpc::Client& rpc;
    MetadataCalls& calls;
    ServerHealth& health;
  };
  Packer(const Parts& parts, const Session& session);
  ~Packer();
  Packer(const Packer&) = delete;
  Packer& operator=(const Packer&) = delete;

  // Without `policy`, the directory's policy is fetched through `session`. After any error, store
  // the file in another way, which reports the real cause. After a pack has failed, calls fail at
  // once for a while. `implied`: the path's directories may be missing, as for an S3 key.
  Task<Result<PackedBytes>> store(Session& session, std::string path,
                                  std::optional<placement::Policy> policy, Buffer bytes,
                                  bool implied = false);
  // Like store(), for a file whose storage policy and metadata group are known.
  Task<Result<PackedBytes>> store_in(placement::Policy policy, Buffer bytes, GroupId group);
  // Drops the cached layout of the path's directory, which has turned out to be wrong.
  void forget(const std::string& path);
  // Pauses packing for a directory that is out of space, so that no bytes are stored in vain.
  void avoid(const std::string& path);
  DirectoryLayouts& layouts() { return layouts_; }

 private:
  Task<Result<PackedBytes>> append(std::string pack, Buffer bytes);
  Task<Result<std::shared_ptr<Appender>>> find(std::string pack);
  Task<Result<void>> make_directory(uint64_t made_before);

  const Parts parts_;
  Session session_;  // names no user, because packs belong to the cluster
  const uint32_t first_number_;
  std::map<GroupId, uint32_t> numbers_;  // the number of each group's pack, until it fails
  std::map<std::string, std::shared_ptr<Appender>> packs_;  // the open packs, by path
  std::map<std::string, Instant> off_until_;      // when each failed pack may be used again
  std::map<std::string, Instant> avoided_until_;  // by directory: when packing may resume
  DirectoryLayouts layouts_;
  // The directory of the packs is made by one caller at a time.
  bool making_directory_ = false;
  uint64_t directories_made_ = 0;
  Event directory_made_;
};

}  // namespace dogfs::nodes
