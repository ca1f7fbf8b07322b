#pragma once
// ShapedBucket: one bucket with hundreds of empty files, and the calls that fill, change, list and
// count it. Each call is recorded in the bucket's oracle (sim/check/groups/bucket_timeline.h), or
// is checked by it. Owned by the task of a client that no fault touches.

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/env/task.h"
#include "nodes/client/client.h"
#include "sim/check/floors.h"
#include "sim/check/groups/bucket_timeline.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

enum class NameShape : uint8_t {
  kFlat,  // no folders
  kWide,  // a folder for every three keys
  kDeep,  // a binary tree of folders, some with a chain of folders below them
};

enum class ListingKind : uint8_t { kKeys, kDelimited, kVersions, kDelimitedVersions, kNative };

class ShapedBucket {
 public:
  struct Plan {
    std::string name;
    NameShape shape = NameShape::kFlat;
    uint32_t keys = 0;
    bool versioned = false;
    bool quota = false;  // sets an entry quota that a flat bucket's writers nearly exhaust
  };
  // The bucket's dependencies, which must outlive it.
  struct Dependencies {
    Env& env;
    nodes::Client& client;
    Violations& violations;
    Tally& tally;
  };
  // A paged listing and its current position.
  struct Listing {
    ListingKind kind = ListingKind::kKeys;
    metadata::KeyRange range;
    std::string after = {};  // the last listed entry, as BucketTimeline spells it
    bool more = true;
  };

  ShapedBucket(Dependencies around, Plan plan) : around_(around), plan_(std::move(plan)) {}

  // Retries until the bucket exists or `*stop` is set.
  Task<> create(const bool* stop);
  // Sets the bucket's entry quota, if Plan::quota asks for it.
  Task<> set_quota(const bool* stop);
  // Stores keys until `keys` have been tried or `*stop` is set. Calls may run concurrently.
  Task<> fill(uint32_t keys, const bool* stop);
  const Plan& plan() const { return plan_; }
  // Returns the keys that are never removed, in ascending order.
  std::vector<std::string> lasting_keys() const;

  // Puts a file beside each of two permanent keys, moves the first beside the second, and removes
  // both. Each change waits for the answer to the change before.
  Task<> churn(std::string first, std::string second);

  // Returns a listing that resumes after `after`: "", or a never-removed key with `prefix`. For
  // kNative, `prefix` must be "" or a folder with its trailing slash.
  static Listing listing(ListingKind kind, std::string prefix, std::string after, uint32_t limit);
  // Both methods send a request and check its reply. They may be retried after an error.
  Task<Result<void>> next_page(Listing& listing);
  Task<Result<void>> sum();

 private:
  struct Stored {
    BucketTimeline::File file = 0;
    std::string key;
    std::string version;
  };

  Task<Result<Stored>> put(std::string key, char rank);
  Task<bool> move(Stored& stored, std::string key);
  Task<> remove(Stored stored);
  void settle(BucketTimeline::File file, const Error* error);
  void check_refusal(BucketTimeline::Moment asked, const Error& error);
  std::string beside(const std::string& key);
  Task<Result<void>> ask_objects(Listing& listing, BucketTimeline::Page& page);
  Task<Result<void>> ask_names(Listing& listing, BucketTimeline::Page& page);
  std::string path(std::string_view key) const;

  const Dependencies around_;
  const Plan plan_;
  BucketTimeline timeline_;
  std::vector<std::string> lasting_;
  uint32_t keys_tried_ = 0;
  uint32_t names_made_ = 0;
};

}  // namespace dogfs::sim
