#pragma once
// The labels of a bucket that follows another store, and of its copied versions
// (nodes/gateway/import/README.md). Plain values. A malformed label counts as absent.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/object_queries.h"

namespace dogfs::nodes {

inline constexpr std::string_view kFollowRoleLabel = "s3.follow";
inline constexpr std::string_view kFollowProgressLabel = "s3.follow-progress";
// The directory below kUsersDirectory that names the buckets which may have these labels.
inline constexpr std::string_view kFollowedKind = "followed";
// The ETag of an object at the time of its import.
inline constexpr std::string_view kImportedLabel = "s3.imported";

// If HeadBucket has this header, so has its answer: the bucket's identity, and then FollowRole's
// lineage, with commas between.
inline constexpr std::string_view kLineageHeader = "x-dogfs-lineage";
// If GetObject has that header, this header of the answer says that the version was copied from the
// bucket's present or former primary, and that nobody has written or renamed it since.
inline constexpr std::string_view kUnchangedCopyHeader = "x-dogfs-unchanged-copy";
// The selector of the request for a bucket's unfinished files. The answer has native lines.
inline constexpr std::string_view kUnfinishedSelector = "dogfs-unfinished";

struct FollowRole {
  uint64_t turn = 0;        // only the follower that has raised it to this value may write
  std::string source = {};  // "HOST:PORT/BUCKET[/PREFIX]"; empty: the bucket follows nothing
  // The identities of the primary's bucket, of the bucket that it follows, and so on.
  std::vector<std::string> lineage = {};
  bool removes = false;  // expiries come from the primary, so the lifecycle rules rest
  bool is_promoted = false;
  std::string former_source = {};  // of a promoted bucket

  static FollowRole of(const metadata::Labels& bucket);
  std::string text() const;
  bool follows() const { return !source.empty(); }
  // "HOST:PORT/BUCKET" of the present or former primary.
  std::string origin_of_copies() const;
};

// Where a follower resumes: it compares the keys and prefixes, and reads the events behind the
// cursor.
struct FollowProgress {
  std::string mode = {};  // the options that decide what is copied
  std::string cursor = {};
  std::vector<std::string> keys = {};
  std::vector<std::string> prefixes = {};
  WallTime compared = {};  // when the last comparison of all keys ended
  // The bucket has every older change. Absent until the first comparison has ended.
  std::optional<WallTime> complete = {};

  static FollowProgress of(const metadata::Labels& bucket);
  std::string text() const;
  bool operator==(const FollowProgress&) const = default;
};

// Whether the object still has the bytes that an import from any store gave it.
bool has_imported_bytes(const metadata::ObjectVersion& version);

}  // namespace dogfs::nodes
