# The files of a target are compiled in batches (dogfs_compile_together). Most files here date from
# the first release, and keep their private names. In a new file, the lint refuses a name that collides.

# Large folders within a target that are a batch of their own.
set(DOGFS_OWN_BATCH sim/run/costs sim/run/mounts sim/run/objects sim/run/trust
  tests/core/namespace/groups tests/core/namespace/posix tests/nodes/gateway)

# These share a batch of their own. Another file of the target has a private name that they have,
# too, or their headers need the product's CHECK, which doctest displaces (tests/doctest.h).
set(DOGFS_SECOND_BATCH
  core/chunk/append_file.cc
  core/chunk/store_identity.cc
  core/namespace/rules/blocks/appends.cc
  core/namespace/rules/cluster/cluster.cc
  core/namespace/rules/cluster/sessions.cc
  core/raft/types.cc
  nodes/client/group_admin.cc
  nodes/metadata/leader/deletion.cc
  nodes/transport/packer.cc
  nodes/transport/shard_sender.cc
  sim/check/command_origin.cc
  sim/check/linearizability.cc
  sim/check/storage/shard_census.cc
  sim/run/injector.cc
  tests/conformance/compute_test.cc
  tests/conformance/parking.cc
  tests/core/chunk/append_fault_test.cc
  tests/core/chunk/store_race_test.cc
  tests/core/namespace/btree_test.cc
  tests/core/namespace/import_test.cc
  tests/core/namespace/trash_test.cc
  tests/core/raft/lessons_test.cc
  tests/core/raft/log_test.cc
  tests/core/raft/membership_test.cc
  tests/core/rpc/call_test.cc
  tests/core/wal/wal_test.cc
  tests/nodes/chunk/uploads_test.cc
  tests/process/append_test.cc
  tests/replicated_map/real_map.cc
  tests/replicated_map/real_map_test.cc
  tests/sim/check/durability_test.cc
  tests/sim/check/final_tree_test.cc
  tests/sim/check/forged_history.cc
  tests/sim/check/history_search_test.cc
  tests/sim/check/linearizability_files_test.cc
  tests/sim/check/linearizability_test.cc
  tests/sim/check/raft_persistence_test.cc
  tests/sim/check/shard_census_test.cc
  tests/sim/world/world_test.cc
  tools/bench/metadata/etcd_cluster.cc
  tools/bench/metadata/etcd_dialect.cc
  tools/bench/load.cc
  tools/bench/metadata/meta_bench.cc
  tools/bench/data/small_part.cc
  tools/dogfs/local_cluster/local_cluster.cc
  tools/dogfs/transfer/continued_put.cc
)

# These collide in both batches; and tests/previous replaces newest_cluster_version.cc. A collision
# can be silent: kCluster of shard_file_test.cc hides a constant of a header from later files.
set(DOGFS_ALONE
  core/namespace/api/newest_cluster_version.cc
  nodes/metadata/leader/expiry.cc
  tests/conformance/file_system_test.cc
  tests/conformance/limits_test.cc
  tests/conformance/net_test.cc
  tests/conformance/real_world.cc
  tests/core/chunk/append_logs_test.cc
  tests/core/chunk/shard_file_test.cc
  tests/core/chunk/store_test.cc
  tests/core/namespace/attributes_test.cc
  tests/core/proto/description_test.cc
  tests/core/proto/namespace_codec_test.cc
  tests/core/proto/namespace_samples.cc
  tests/core/proto/schema_fields.cc
  tests/core/raft/quorum_test.cc
  tests/core/raft/record_test.cc
  tests/nodes/client/files_test.cc
  tests/nodes/client/inline_test.cc
  tests/nodes/client/known_blocks_test.cc
  tests/nodes/client/put_test.cc
  tests/sim/check/expiry_test.cc
  tests/sim/check/raft_safety_test.cc
  tools/bench/data/large_part.cc
  tools/bench/metadata/namespace_bench.cc
  tools/bench/metadata/null_log.cc
  tools/bench/data/pattern.cc
  tools/dogfs/local_cluster/port.cc
)
