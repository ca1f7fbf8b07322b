// The examples of golden_examples.h for mounts.
#include "tests/core/proto/golden_examples.h"

namespace dogfs::proto {

using namespace metadata;

namespace {

constexpr FileHandle kExampleClaim{InodeId(4), InodeId(5)};
constexpr FileLock kExampleLock{InodeId(7), 8, true, LockType::kShared, 9, 10, 11};

InodeName inode_name(DistinctValues& next) {
  return {next, next, {next.text("/path"), next.text("ticket")}};
}

FileLock file_lock(DistinctValues& next) {
  return {next, next, true, LockType::kExclusive, next, next, next};
}

InodeStatus inode_status(DistinctValues& next) {
  return {.file = next,
          .type = FileType::kBlockDevice,
          .device = next,
          .owner = next.text("owner"),
          .group = next.text("group"),
          .mode = next,
          .links = next,
          .length = next,
          .data_bytes = next,
          .accessed = next,
          .modified = next,
          .changed = next,
          .changes = next,
          .contents = next,
          .appending = true,
          .awaits_close = true,
          .striped = true,
          .partial = true};
}

WriteLayout write_layout(DistinctValues& next) {
  return {*placement::Policy::parse("rs-6-3"), next.text("key"), true};
}

WriteInode inode_write(DistinctValues& next) {
  return {
      .inode = inode_name(next),
      .claim = next,
      .bytes = ContentChange{.length = uint64_t(next),
                             .length_min = next,
                             .hole = FileRange{next, next},
                             .ranges = {{next, next}, {}},
                             .at_end = true,
                             .content = next.text("content"),
                             .packed = PackedPayload{next, next, next, next, next.text("receipt")},
                             .upload = FileHandle{next, next},
                             .copied = CopiedPayload{inode_name(next), next},
                             .merges = next},
      .key = KeyReference{next, next.text("seed")},
      .change = {next.text("owner"), next.text("group"), 0640, WallTime{-3}, WallTime{4},
                 LabelChange{LabelKind::kXattr, next.text("name"), next.text("value")}, false},
      .changed = WallTime{-5},
      .writer = next,
      .closes = true};
}

// A hole, inline bytes, and a slice of an encrypted segment in a block.
FileLocation location_in_pieces(DistinctValues& next) {
  const SegmentSlice slice{{next, next.text("seed")}, 5, 20};
  const LocatedBlock block{
      .length = slice.stored_bytes(7), .block = next, .block_length = 100, .cell_bytes = 4096};
  return {.length = 1000,
          .blocks = {block},
          .in_pieces = true,
          .pieces = {{10, 30}, {40, 3, "abc"}, {43, 7, "", 1, slice, next.text("key")}}};
}

}  // namespace

Examples<Operation> mount_operation_examples() {
  DistinctValues next;
  return {
      {"enable_mounts", EnableMounts{}},
      {"create_entry",
       CreateEntry{next.text("/path"), next, true, FileType::kSymlink, next.text("target"), next,
                   InodeAttributes{.mode = 0640}, WallTime{-3}, true, next}},
      {"link_entry", LinkEntry{next.text("/path"), next, inode_name(next)}},
      {"remove_entry", RemoveEntry{next.text("/path"), next, true, true}},
      {"move_entry", MoveEntry{next.text("/from"), next, next.text("/to"), next, true}},
      {"write_inode", inode_write(next)},
      {"claim_file", ClaimFile{inode_name(next)}},
      {"renew_claims", RenewClaims{{FileHandle{next, next}, {}}}},
      {"lock_file", LockFile{next, file_lock(next)}},
      {"end_lingering", EndLingering{{FileHandle{next, next}, {}}}},
      {"start_upload.for_file", StartUpload{.for_file = inode_name(next)}},
      {"hold_file.contents", HoldFile{.contents = next}},
      {"charge_live_links", ChargeLiveLinks{{FileHandle{next, next}, {}}}},
      {"redate_retentions", RedateRetentions{{FileHandle{next, next}, {}}}},
      {"begin_import.mounts", BeginImport{.serves_mounts = true}},
      {"announce_mount", AnnounceMount{{1, "host", "/mnt", "/path"}, true}},
      {"evict_mount", EvictMount{ClientId(2), 3}},
      {"grant_directory_lease", GrantDirectoryLease{1, 2, true, InodeId(3)}},
      {"end_directory_leases", EndDirectoryLeases{{{Epoch(1), InodeId(2), true}}}},
      {"grant_directory_lease.batch",
       GrantDirectoryLease{.more = {InodeId(1), InodeId(2)}, .homes = {InodeId(3)}}},
      {"end_directory_leases.idle", EndDirectoryLeases{.untold = {{Epoch(1), InodeId(2)}},
                                                       .trees = {{Epoch(3), InodeId(4), true}}}},
      {"end_directory_leases.suspension",
       EndDirectoryLeases{.suspended = Epoch(1), .resumed = Epoch(2)}},
      {"create_entry.lease_rights", CreateEntry{.lease_rights = kLeaseLists}},
      {"create_entry.lease_token", CreateEntry{.lease_token = 1}},
      {"link_entry.lease_token", LinkEntry{.lease_token = 1}},
      {"remove_entry.lease_token", RemoveEntry{.lease_token = 1}},
      {"move_entry.lease_token", MoveEntry{.lease_token = 1}},
      {"write_inode.lease_token", WriteInode{.lease_token = 1}},
      {"revoke_claim", RevokeClaim{kExampleClaim}},
      {"regain_locks", RegainLocks{{InodeId(4), InodeId(6)}, {kExampleClaim}, {kExampleLock}}},
      {"create_entry.guards", CreateEntry{.guards = {kExampleClaim}}},
      {"link_entry.guards", LinkEntry{.guards = {kExampleClaim}}},
      {"remove_entry.guards", RemoveEntry{.guards = {kExampleClaim}}},
      {"move_entry.guards", MoveEntry{.guards = {kExampleClaim}}},
      {"write_inode.guards", WriteInode{.guards = {kExampleClaim}}}};
}

Examples<Reply> mount_reply_examples() {
  DistinctValues next;
  return {{"inode_changed", InodeChanged{.obstacle = Obstacle::kOtherGroup,
                                         .detail = next.text("detail"),
                                         .status = inode_status(next),
                                         .layout = write_layout(next),
                                         .time = next,
                                         .claim = next,
                                         .copied = next,
                                         .crowded = {{next, next}, {}},
                                         .ticket = next.text("ticket"),
                                         .replaced = next}},
          {"inode_changed.room", InodeChanged{.layout = {.quota = InodeId(1), .room = 2}}}};
}

Examples<Query> mount_query_examples() {
  DistinctValues next;
  return {{"inode", InodeQuery{next.text("/path"), next, inode_name(next), next, true,
                               FileRange{next, next}, file_lock(next), true, true}},
          {"leases", LeasesQuery{1, kExampleClaim, ClientId(2)}},
          {"directory_lease",
           DirectoryLeaseQuery{1, 2, 3, 4, InodeId(5), Term(6), 7, true, true, true}},
          {"directory_lease.batch", DirectoryLeaseQuery{.directories = {InodeId(1)},
                                                        .trees = {InodeId(2)},
                                                        .files = {{{InodeId(3), InodeId(4)}, {}}},
                                                        .names = 5,
                                                        .follows_rights = true}},
          {"list.mounted", ListQuery{.directory = next}},
          {"locate.pieces", LocateQuery{.knows_pieces = true, .contents = next}}};
}

Examples<Answer> mount_answer_examples() {
  DistinctValues next;
  return {{"inode", InodeFound{.obstacle = Obstacle::kStale,
                               .status = inode_status(next),
                               .layout = write_layout(next),
                               .opening = {next.text("/path"), next.text("ticket")},
                               .moved_to = next,
                               .moved_name = next.text("name"),
                               .target = next.text("target"),
                               .labels = {{LabelKind::kXattr, next.text("name"), "value"}},
                               .location = location_in_pieces(next),
                               .conflict = file_lock(next),
                               .bytes = QuotaRoom{next, next},
                               .entries = QuotaRoom{next, next},
                               .asker = Asker{next.text("user"), {}, true}}},
          {"directory_lease", DirectoryLeaseAnswer{1,
                                                   2,
                                                   Incarnation(3),
                                                   Epoch(4),
                                                   Term(5),
                                                   true,
                                                   {{Epoch(4), InodeId(6), true}},
                                                   7,
                                                   InodeStatus{.links = 2},
                                                   {{{.name = "name", .lacks_xattrs = true}}, true},
                                                   8}},
          {"directory_lease.batch",
           DirectoryLeaseAnswer{.grants = {{InodeId(1),
                                            InodeStatus{.links = 2},
                                            {{{.name = "name", .ticket = "ticket"}}},
                                            "/path",
                                            3,
                                            4}},
                                .homes = {InodeId(5)},
                                .logged = true}},
          {"leases.holders", LeaseListing{.holders = {{1, 2}}}},
          {"location.pieces", location_in_pieces(next)},
          {"leases",
           LeaseListing{{{ClientId(2), {1, "host", "/mnt", "/path"}, "user", WallTime{3}, true}},
                        {{kExampleClaim,
                          LeaseKind::kClaim,
                          ClientId(2),
                          WallTime{12},
                          InodeId(6),
                          "/file",
                          {kExampleLock},
                          13}},
                        true,
                        14}},
          {"location.type", FileLocation{.type = FileType::kFifo}},
          {"attributes.link", Attributes{.type = FileType::kSymlink,
                                         .link_target = next.text("target"),
                                         .more_names = next,
                                         .status = inode_status(next)}}};
}

}  // namespace dogfs::proto
