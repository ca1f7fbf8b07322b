#pragma once
// VersionWalk: the keys of a bucket in their order, each with all its versions. It is two walks
// side by side: one over objects, and one over keys with former versions. Owned by who lists; the
// call outlives it; one next() at a time.

#include "nodes/gateway/objects/key_walk.h"
#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes {

class VersionWalk {
 public:
  VersionWalk(S3Call& call, const WalkOptions& options);

  struct Item {
    std::string key;
    std::vector<metadata::Attributes> versions;  // the latest first; empty: a common prefix
  };
  Task<s3::Result<std::optional<Item>>> next();

 private:
  Task<s3::Result<>> advance(bool latest, bool former);

  S3Call& call_;
  KeyWalk latest_;
  KeyWalk former_;
  std::optional<KeyWalk::Item> next_latest_;
  std::optional<KeyWalk::Item> next_former_;
  bool begun_ = false;
};

}  // namespace dogfs::nodes
