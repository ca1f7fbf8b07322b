#pragma once
// The cluster version decides which commands may appear in the log. It is replicated
// (ClusterSettings) and only rises, on an operator's command, once every server supports the new
// version. So a cluster is upgraded server by server, and no entry that an old build cannot read is
// written while an old build is left. A server that meets such an entry stops; it skips nothing.
//
// A new kind of command, or a new meaning of an old command, gets a new version here. A build
// understands all versions up to its newest, and proposes no command above the cluster's version.

#include <cstdint>

#include "core/base/error.h"
#include "core/namespace/api/commands.h"

namespace dogfs::metadata {

// The features of each cluster version:
//   1  directories, uploads, leases, sessions, nodes, deletion, versions, forced recovery
//   2  inline files, attributes, callers, conditions on versions, copy, truncate, concatenate,
//      quotas, trash, import
//   3  appends: append blocks, their sealing and conversion, former generations; layouts: block and
//      cell sizes of directories and files; packs
//   4  compaction of packs; digests of blocks, and blocks shared by them
//   5  disowned blocks; verdicts on append logs; content generations of files
//   6  why something is garbage, and since when by the clock that counts the trash; puts that say
//      when their file was modified; where things in the trash were; moves that replace nothing;
//      chunk servers that were replaced come back, and their starts are counted
//   7  repair; shard files that say how they came there; adoption; a choice of strategies
//   8  directories that keys of objects imply; moves and removals of one version; copies with other
//      attributes; labels that describe a file's bytes go when these change; former versions are
//      kept
//   9  object lock; a file is copied to itself as a new version; adoption of converted blocks
//  10  placement by machines and by space; a rollback of the metadata is recorded; repair of blocks
//      with damage in many shards; the trash stays in place, and apart from later buckets
//  11  operations on buckets, objects and multipart uploads; versions are beside their keys, and
//      all operations keep them; labels are stored compactly; holds on files
//  12  whom the cluster trusts; sessions that belong to users; encryption at rest; groups
//  13  old root keys count beside the current key; users' secrets are sealed for root keys; files
//      are encrypted in place; no plain file moves between encrypted directories
//  14  a key's uploads, trash and share of a quota are in its group; reads of several groups lock
//      nothing; directories inherit slots before a split; copies in steps; import into groups;
//      slow chunk servers are marked
//  15  mounts: files that are written in place, links, special files, claims and locks
//  16  one set of rules admits bytes and names into a directory
//  17  stored data is rewritten; replicas stand in while servers are down; a reserve of disk space;
//      ages are counted by a trusted clock
//  18  snapshots of directories, their schedules, and records of backups

// From this cluster version on, an acknowledgement of deleted shards names their generation.
inline constexpr uint32_t kGenerationsDeletedVersion = 3;

// From this cluster version on, packs (blocks shared by small files) are compacted.
inline constexpr uint32_t kCompactionVersion = 4;

// From this cluster version on, reports of damaged append-log replicas take effect.
inline constexpr uint32_t kLogVerdictsVersion = 5;

// From this cluster version on, a file counts its truncations (its content generation).
inline constexpr uint32_t kCutsVersion = 5;

// From this cluster version on, garbage records why and when it became garbage.
inline constexpr uint32_t kWasteVersion = 6;

// From this cluster version on, trash entries record their original paths.
inline constexpr uint32_t kOriginsVersion = 6;

// From this cluster version on, a chunk server that was replaced comes back with its own data
// directory, and its starts are counted.
inline constexpr uint32_t kReturnVersion = 6;

// From this cluster version on, lost shards are rebuilt on other servers, and each shard file
// records the placement version at which it was written.
inline constexpr uint32_t kPlacementsVersion = 7;

// From this cluster version on, the S3 gateway works, and writes drop a file's stored checksums.
inline constexpr uint32_t kObjectsVersion = 8;
// From this cluster version on, legal holds and retentions are enforced.
inline constexpr uint32_t kLocksVersion = 9;
// From this cluster version on, a metadata import finds append blocks re-encoded after the export.
inline constexpr uint32_t kAdoptedConversionsVersion = 9;

// From this cluster version on, placement knows machines and full servers, a rollback of the
// metadata is recorded, and blocks with damage in many shards are repaired.
inline constexpr uint32_t kTrustedStatusVersion = 10;
// From this version on, the state machine keeps objects and versions (rules/objects/README.md).
inline constexpr uint32_t kObjectRowsVersion = 11;
// From this cluster version on, a cluster can be secure, and files can be encrypted.
inline constexpr uint32_t kSecurityVersion = 12;

// From this cluster version on, the metadata can be split into groups.
inline constexpr uint32_t kGroupsVersion = 12;

// From this version on, the root key can be replaced, and admins make access keys without it.
inline constexpr uint32_t kKeyReplacementVersion = 13;
// From this cluster version on, fewer operations need several groups (partition/README.md).
inline constexpr uint32_t kLocalGroupsVersion = 14;
// From this version on, the cluster map marks slow chunk servers, and placement avoids them.
inline constexpr uint32_t kSlowServersVersion = 14;

// From this cluster version on, the cluster can be mounted (rules/posix/README.md).
inline constexpr uint32_t kMountsVersion = 15;

// From this cluster version on, all write paths enforce a directory's requirements alike.
inline constexpr uint32_t kAdmissionVersion = 16;
// From this cluster version on, each kind of lease has its own limit.
inline constexpr uint32_t kLeaseKindsVersion = 16;
// From this cluster version on, blocks are also deduplicated when they are committed.
inline constexpr uint32_t kLateSharingVersion = 16;

// From this cluster version on, inodes have POSIX ACLs and security attributes.
inline constexpr uint32_t kProtectionVersion = 16;
// From this cluster version on mounts are listed and evicted, and expired locks can be regained.
inline constexpr uint32_t kRegainedLocksVersion = 16;

// From this cluster version on, errors cached in client sessions include their ErrorReason.
inline constexpr uint32_t kStoredReasonsVersion = 16;

// From this cluster version on, stored data is compacted and re-encoded in the background, disks
// keep a reserve of free space, memory is guarded, and ages are measured by a trusted clock.
inline constexpr uint32_t kAgingVersion = 17;

// From this cluster version on, directories have snapshots.
inline constexpr uint32_t kSnapshotsVersion = 18;

// The newest cluster version that this build understands.
uint32_t newest_cluster_version();

// The cluster version that introduced the command.
uint32_t version_of(const Command& command);

// Fails with kUnsupported if the command needs a later version. Version 0: no cluster exists yet.
Result<> check_version(const Command& command, uint32_t cluster_version);

}  // namespace dogfs::metadata
