#pragma once
// Whether a version here has the bytes of a version in the other store. Most ETags are digests, and
// decide that. But a file that S3 did not write has a made-up ETag, which names an inode of its own
// cluster; another cluster's file may have the same ETag. Pure.

#include <cstdint>
#include <string>

#include "core/namespace/api/objects/object_queries.h"
#include "core/s3/answers.h"

namespace dogfs::nodes {

enum class ByteRelation : uint8_t {
  kSame,
  kShorterHere,  // both are one appended file, which has grown there
  kLongerHere,   // both are one appended file, which has grown here
  kOther,
};

// DogFS gives a file that is appended to an ETag that ends with its length.
bool may_grow(const s3::ListedObject& object);
// A put replaces such a version, whereas a put with any other id is refused.
bool is_replaceable(const s3::ListedObject& there);
bool has_listed_time(const s3::ListedObject& there, const metadata::ObjectVersion& here);

// Two delete markers are the same.
ByteRelation relation_by_etags(const s3::ListedObject& there, const metadata::ObjectVersion& here);
// Whether that relation holds without a comparison of the bytes.
bool is_certain_relation(const s3::ListedObject& there, const metadata::ObjectVersion& here);

// The id for a version whose own id is taken here. A growing file keeps it. `attempt` counts the
// earlier results that were taken, too.
std::string id_for_copy(const s3::ListedObject& there, uint32_t attempt);
// Whether `id` has the form of such an id for `listed_id`, or for any id if that is empty.
bool is_id_for_copy(const std::string& id, const std::string& listed_id = {});

}  // namespace dogfs::nodes
