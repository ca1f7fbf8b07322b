#pragma once
// The expirations that a bucket's lifecycle may perform, according to the user guide of Amazon S3,
// "Lifecycle configuration elements". Pure.

#include <string>
#include <vector>

#include "sim/check/s3/bucket_state.h"

namespace dogfs::sim::model {

struct Expiration {
  enum class Kind : uint8_t {
    kCurrent,  // acts like a delete without a version id
    kVersion,  // a noncurrent version, or a delete marker with no older version
    kUpload,
  };
  Kind kind = Kind::kCurrent;
  std::string key;
  std::string id;
  Instant due{};  // the earliest time at which the expiration may happen
};

// Returns the expirations due at `now`. Retentions that end by `locks_at` count as expired.
std::vector<Expiration> expirations(const AccountFacts& site, const BucketState& bucket,
                                    Instant now, Instant locks_at);
void expire(const AccountFacts& site, const Expiration& expiration, BucketState& bucket);

}  // namespace dogfs::sim::model
