#pragma once
// FollowedSite: one cluster's bucket in the drill of a standby, as its users change and see it.
// Owned by an operator's process; one call at a time.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "nodes/gateway/objects/object_store.h"
#include "sim/check/floors.h"
#include "sim/run/runner/drills/follow/replica_oracle.h"

namespace dogfs::sim {

inline constexpr const char* kFollowedBucket = "photos";

class FollowedSite {
 public:
  enum class Changes : uint8_t {
    kAll,
    kWithoutNames,      // no renames or appends
    kWithoutDeletions,  // nor any other deletion
  };
  FollowedSite(Env& env, nodes::Client& client, Random random, Tally& tally)
      : env_(env), client_(client), objects_(env, client), random_(random), tally_(tally) {}

  nodes::Client& client() { return client_; }
  Task<Result<void>> create_bucket(bool has_versions, bool has_lock);
  Task<> set_versioning(bool enabled);
  Task<std::optional<metadata::Versioning>> versioning();
  // Makes one generated change of the bucket, which has this view. The cluster may refuse it.
  Task<> change(const BucketView* view, Changes allowed);
  Task<Result<void>> put(std::string key, std::string version);
  // Stores these bytes with a time an hour ago, as `cp -p` may.
  Task<Result<void>> put_dated_back(std::string key, std::string bytes);
  std::string any_key();

  // Writes a file as `dogfs put` or an appender does, so that it has a made-up ETag.
  Task<Result<metadata::ObjectVersion>> write_file(std::string key, std::string bytes,
                                                   bool appends);
  // Stores what another cluster could have by chance: these bytes, with the id and the ETag of
  // `twin` at their length, but with an earlier time.
  Task<Result<void>> put_twin(metadata::ObjectVersion twin, std::string bytes);
  // The bytes of all versions of a key, the newest first.
  Task<Result<std::vector<std::string>>> read_versions(std::string key);

  // Waits through outages.
  Task<BucketView> view();

 private:
  Task<Result<BucketView>> try_to_view();
  Task<Result<void>> store(std::string key, std::string bytes, nodes::NewObject object);
  Task<> flip();
  Task<> touch();
  Task<> disorder();
  Task<> change_version(std::string key, ViewedVersion version, Changes allowed);
  Task<> change_names(const BucketView* view);
  Task<> append();

  Env& env_;
  nodes::Client& client_;
  nodes::ObjectStore objects_;
  Random random_;
  Tally& tally_;
  bool has_lock_ = false;
  std::string last_key_ = "top";
  int flips_left_ = 0;     // the next changes give a key two texts in turn
  int disorder_left_ = 0;  // the next changes move a key whose times are not in its versions' order
  std::map<std::pair<InodeId, uint64_t>, ViewedVersion> known_;  // by file and count of changes
};

}  // namespace dogfs::sim
