// Examples of the messages of tree snapshots, with every field set.

#include "tests/core/proto/golden_examples.h"

namespace dogfs::proto {

static metadata::TreeSnapshot tree_snapshot_example() {
  return {1, "name", "/path", InodeId(4), {5}, 6, WallTime{7}, metadata::SnapshotOrigin::kBackup,
          9};
}

Examples<metadata::Operation> tree_snapshot_operation_examples() {
  const metadata::CreateTreeSnapshot create{"/path", "name", WallTime{3},
                                            metadata::SnapshotOrigin::kExport,
                                            metadata::SnapshotCut{1, InodeId(2), 3}};
  return {
      {"create_tree_snapshot", create},
      {"delete_tree_snapshot", metadata::DeleteTreeSnapshot{1}},
      {"hold_tree_snapshot", metadata::HoldTreeSnapshot{1, 2, "reader", true, true}},
      {"keep_tree_snapshot", metadata::KeepTreeSnapshot{1, WallTime{2}}},
      {"step_tree_snapshots",
       metadata::StepTreeSnapshots{tree_snapshot_example(), create, 3, {4, 5}, {"key"}}},
      {"free_held_blocks", metadata::FreeHeldBlocks{{{BlockId(1), 2}}}},
      {"record_snapshot_use", metadata::RecordSnapshotUse{{{BlockId(1), 2, {{1, 2}}, 4, true}}}},
      {"copy_from_snapshot",
       metadata::CopyFromSnapshot{"/path",
                                  true,
                                  metadata::InodeAttributes{.owner = "ada"},
                                  {"rows", 2},
                                  metadata::FileHandle{InodeId(1), InodeId(2)}}}};
}

Examples<metadata::Query> tree_snapshot_query_examples() {
  return {{"tree_snapshots", metadata::TreeSnapshotsQuery{1, "name"}},
          {"snapshot_space", metadata::SnapshotSpaceQuery{1}},
          {"old_referrers", metadata::OldReferrersQuery{BlockId(1), InodeId(2)}},
          {"snapshot_file",
           metadata::SnapshotFileQuery{"/path", metadata::FileHandle{InodeId(1), InodeId(2)}, 3}},
          {"snapshot_changes", metadata::SnapshotChangesQuery{"/path", 2, {1, "key"}, {4, 5}}}};
}

Examples<metadata::Answer> tree_snapshot_answer_examples() {
  const metadata::SnapshotChange change{"/path", metadata::NameKind::kDirectory,
                                        metadata::NameKind::kFile, true, InodeId(5)};
  return {
      {"tree_snapshots", metadata::TreeSnapshotListing{{tree_snapshot_example()}, 2}},
      {"snapshot_space", metadata::SnapshotSpace{{{1, 2}}, 2}},
      {"old_referrers", metadata::OldReferrers{{{{InodeId(1), InodeId(2)}, {{2, 3}}}}, InodeId(2)}},
      {"snapshot_file", metadata::SnapshotFilePart{"rows", 2}},
      {"snapshot_changes",
       metadata::SnapshotChanges{{change}, metadata::ChangesPosition{1, "key"}}}};
}

}  // namespace dogfs::proto
