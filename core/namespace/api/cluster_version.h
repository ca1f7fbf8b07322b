#pragma once
// The cluster version: which commands may stand in the log. It is replicated (ClusterSettings) and
// only rises, when an operator says so and every server can read what comes with it; so a cluster
// is upgraded server by server, and the first entry that an old build would not know is written
// when no old build is left. A server that meets one all the same stops: nothing is skipped.
//
// A new kind of command, or a new meaning of an old one, gets a version of its own here. A build
// understands all versions up to its newest, and never proposes what is above the cluster's.

#include <cstdint>

#include "core/base/error.h"
#include "core/namespace/api/commands.h"

namespace dogfs::metadata {

// What came with each version:
//   1  directories, uploads, leases, sessions, nodes, deletion, versions, forced recovery
//   2  inline files, attributes, askers, conditions on versions, copy, truncate, concatenate,
//      quotas, trash, import
//   3  appends: append blocks, their sealing and conversion, former generations; layouts: block and
//      cell sizes of directories and files; packs
//   4  compaction of packs; digests of blocks, and blocks shared by them
//   5  disowned blocks; verdicts on append logs; cuts of files
//   6  why something is garbage, and since when by the clock that counts the trash; puts that say
//      when their file was modified; where things in the trash were; moves that replace nothing;
//      chunk servers that were replaced come back, and their starts are counted
//   7  repair; shard files that say how they came there; adoption; a choice of strategies
//   8  directories that keys of objects imply; moves and removals of one version; copies with other
//      attributes; labels that speak of a file's bytes go when these change; former versions are
//      kept
//   9  object lock; a file is copied to itself as a new version; adoption of converted blocks
//  10  placement by machines and by room; a rollback of the metadata is recorded; repair of blocks
//      with damage in many shards; the trash stays in place, and apart from later buckets
//  11  operations on buckets, objects and multipart uploads; versions lie beside their keys, and
//      all operations keep them; labels are stored compactly; holds on files
//  12  whom the cluster trusts; sessions that belong to users; encryption at rest; groups
//  13  old root keys count beside the current key; users' secrets are sealed for root keys; files
//      are encrypted in place; no plain file moves between encrypted directories
//  14  a key's uploads, trash and share of a quota lie in its group; reads of several groups lock
//      nothing; directories inherit slots before a split; copies in steps; import into groups;
//      slow chunk servers are marked
//  15  mounts: files that are written in place, links, special files, claims and locks
//  16  one set of rules admits bytes and names into a directory
//  17  stored data is rewritten; replicas stand in while servers are down; a reserve of disk space;
//      ages are counted by a trusted clock
//  18  snapshots of directories, their schedules, and records of backups
//  19  snapshots refer to their blocks; garbage yields to writers; conversions can be cancelled;
//      protection is fixed when a write is acknowledged; mounts lease directories; events
//  20  readers hold snapshots; a postponed deletion or weakening asks again who needs the data;
//      device classes

// From this one on an acknowledgement of deleted shards names their generation.
inline constexpr uint32_t kGenerationsDeletedVersion = 3;

// From this one on verdicts on replicas of append logs count.
inline constexpr uint32_t kLogVerdictsVersion = 5;

// From this one on files count how often they were cut.
inline constexpr uint32_t kCutsVersion = 5;

// From this one on garbage says why it is, and since when.
inline constexpr uint32_t kWasteVersion = 6;

// From this one on the trash knows where things were.
inline constexpr uint32_t kOriginsVersion = 6;

// From this one on a chunk server that was replaced comes back with its own data directory, and its
// starts are counted.
inline constexpr uint32_t kReturnVersion = 6;

// From this one on shards are rebuilt elsewhere, and their files say which placement put them
// there.
inline constexpr uint32_t kPlacementsVersion = 7;

// From this one on the gateway works, and labels that speak of a file's bytes go when these change.
inline constexpr uint32_t kObjectsVersion = 8;
// From this one on legal holds and retentions are enforced.
inline constexpr uint32_t kLocksVersion = 9;
// From this one on blocks are adopted that were converted after their rows were exported.
inline constexpr uint32_t kAdoptedConversionsVersion = 9;

// From this one on placement knows machines and full servers, a rollback of the metadata is
// recorded, and blocks with damage in many shards are repaired.
inline constexpr uint32_t kTrustedStatusVersion = 10;
// From this one on the state machine keeps objects and their versions (rules/objects/README.md).
inline constexpr uint32_t kObjectRowsVersion = 11;
// From this one on a cluster can be secure, and files can be encrypted.
inline constexpr uint32_t kSecurityVersion = 12;

// From this one on the metadata can be split into groups.
inline constexpr uint32_t kGroupsVersion = 12;

// From this one on the root key can be replaced, and admins make access keys without it.
inline constexpr uint32_t kKeyReplacementVersion = 13;
// From this one on groups work by themselves wherever they can (partition/README.md).
inline constexpr uint32_t kLocalGroupsVersion = 14;
// From this one on the cluster map marks slow chunk servers, and placement avoids them.
inline constexpr uint32_t kSlowServersVersion = 14;

// From this one on the cluster can be mounted (rules/posix/README.md).
inline constexpr uint32_t kMountsVersion = 15;

// From this one on every writer is admitted by the same rules.
inline constexpr uint32_t kAdmissionVersion = 16;
// Each kind of lease has its own limit.
inline constexpr uint32_t kLeaseKindsVersion = 16;
// A committed block gives way to a known block with the same content.
inline constexpr uint32_t kLateSharingVersion = 16;

// From this one on inodes have POSIX ACLs and security attributes.
inline constexpr uint32_t kProtectionVersion = 16;
// From this version on mounts are listed and evicted, and expired locks can be regained.
inline constexpr uint32_t kRegainedLocksVersion = 16;

// From this version on, a stored refusal includes its reason.
inline constexpr uint32_t kStoredReasonsVersion = 16;

// From this version on, stored data is rewritten, and space, memory and time are guarded.
inline constexpr uint32_t kAgingVersion = 17;

// From this version on, directories have snapshots.
inline constexpr uint32_t kSnapshotsVersion = 18;

// From this version on, a snapshot refers to its blocks as a file does.
inline constexpr uint32_t kSnapshotReferencesVersion = 19;
// From this version on, garbage and conversions give way when disk space is short.
inline constexpr uint32_t kSpacePressureVersion = 19;
// From this version on, retention, dates and quotas are fixed when a write is acknowledged.
inline constexpr uint32_t kFixedProtectionVersion = 19;
// From this version on, mounts hold leases on directories.
inline constexpr uint32_t kDirectoryLeasesVersion = 19;
// From this version on, changes in watched buckets give events.
inline constexpr uint32_t kEventsVersion = 19;

// From this version on, whatever deletes or weakens data later asks again who needs the data.
inline constexpr uint32_t kNeededDataVersion = 20;
// From this version on, a block that is newer than all snapshots is freed without asking any group.
inline constexpr uint32_t kNewBlocksVersion = 20;
// From this version on, the row of a log of two replicas owns its acknowledged length.
inline constexpr uint32_t kAcknowledgedLengthVersion = 20;
// From this version on, a long file lingers after its removal, for readers that have yet to pin it.
inline constexpr uint32_t kLatePinsVersion = 20;
// From this version on, the directories of a moved or completed object need room in a quota.
inline constexpr uint32_t kKeyDirectoriesVersion = 20;
// From this version on, every change that S3 shows gives an event with its details, and an ETag
// changes only with the bytes.
inline constexpr uint32_t kEventDetailsVersion = 20;
// From this version on, chunk servers and storage policies have device classes.
inline constexpr uint32_t kDeviceClassesVersion = 20;
// The leader keeps the reports of followers, and a put may replace a version under its own id.
inline constexpr uint32_t kFollowersVersion = 20;
// From this version on, the entry that creates a bucket can give it an encryption key.
inline constexpr uint32_t kEncryptedCreationVersion = 20;
// From this version on, leases are granted in batches, and a recall spares a holder's other leases.
inline constexpr uint32_t kLeaseBatchesVersion = 20;
// From this version on, a copy in steps follows the changes of its source, and keeps its progress.
inline constexpr uint32_t kFollowingCopiesVersion = 20;

// The newest that this build understands.
uint32_t newest_cluster_version();

// The version that brought the command.
uint32_t version_of(const Command& command);

// kUnsupported, for a person, when the command is above the cluster's version; 0: not created yet.
Result<> check_version(const Command& command, uint32_t cluster_version);

}  // namespace dogfs::metadata
