# Exceptions to the rule that the sources of a batch are compiled as one unit (units.cmake).

# An edit of a rule gets its verdict within seconds, because this batch has several units from the start.
if(NOT DOGFS_OPTIMISE_ALL)  # a single unit inlines more
  set(DOGFS_UNITS_OF_dogfs_namespace 5)
endif()

# Loops over every byte, the checks after every simulated step of Raft, and the baselines of the
# benchmarks. Each is compiled alone and fully optimised, whatever the level of its batch.
set(DOGFS_HOT
  core/proto/wire_reader.cc
  core/proto/wire_writer.cc
  core/s3/checksums/crc64_nvme.cc
  core/s3/checksums/md5_lanes.cc
  sim/check/raft/raft_leadership.cc
  sim/check/raft/raft_persistence.cc
  sim/check/raft/raft_safety.cc
  tools/bench/data/null_system.cc
  tools/bench/data/pattern.cc
  tools/bench/metadata/null_log.cc
  tools/bench/mount/null_mount.cc
  tools/staging/delay_line.cc
)

# Folders in which a seed spends almost no time. Their sources share a unit that is not optimised.
set(DOGFS_COLD
  sim/rehearsal
  sim/run/runner/costs
  sim/run/runner/drills
  sim/run/scenario/format
  sim/run/workloads/aging
  sim/run/workloads/conversions
  sim/run/workloads/encryption
  sim/run/workloads/events
  sim/run/workloads/groups
  sim/run/workloads/objects
  sim/run/workloads/operators
  sim/run/workloads/reads
  sim/run/workloads/scrub
  sim/run/workloads/snapshots
  sim/run/workloads/trust
  sim/run/workloads/trust/capabilities
  sim/shrink
)

# These share a second unit: a private name collides in the first, and a macro cannot rename it; or
# they need the product's CHECK, which doctest displaces (tests/doctest.h).
set(DOGFS_SECOND_UNIT
  tests/core/raft/log_test.cc
  tests/nodes/client/files_test.cc
  tests/replicated_map/real_map.cc
  tests/replicated_map/real_map_test.cc
  tests/sim/check/raft_persistence_test.cc
  tools/bench/metadata/namespace_bench.cc
  tools/dogfs/admin/admin_commands.cc
)

# These collide in both units; tests/previous replaces newest_cluster_version.cc; and an edit of the
# catalogue of mutants recompiles mutants.cc.
set(DOGFS_ALONE
  core/namespace/api/newest_cluster_version.cc
  sim/mutants/mutants.cc
  tests/core/proto/description_test.cc
  tests/core/proto/namespace_codec_test.cc
  tests/core/proto/namespace_samples.cc
  tests/core/proto/schema_fields.cc
  tests/nodes/client/known_blocks_test.cc
  tests/nodes/client/put_test.cc
  tests/sim/check/raft_safety_test.cc
)

# Files of the first release keep their private names. These names also occur elsewhere in the file's
# unit, so the unit renames them with a macro. In a newer file, choose another name instead.
dogfs_private_names(core/chunk/append_file.cc                        checksum_of)
dogfs_private_names(core/chunk/store_identity.cc                     kMagic)
dogfs_private_names(core/ec/codec.cc                                 product)
dogfs_private_names(core/namespace/rules/blocks/open_logs.cc         Found is_gone)
dogfs_private_names(core/namespace/rules/blocks/known_blocks.cc      serves)
dogfs_private_names(core/namespace/rules/cluster/cluster.cc          check_known)
dogfs_private_names(core/namespace/rules/invariants.cc               check_derived)
dogfs_private_names(core/raft/types.cc                               has)
dogfs_private_names(nodes/client/group_admin.cc                      kStatusLimit)
dogfs_private_names(nodes/metadata/leader/deletion.cc                kPage)
dogfs_private_names(nodes/metadata/leader/expiry.cc                  kPage)
dogfs_private_names(nodes/metadata/membership/group_service.cc       kLookEvery)
dogfs_private_names(nodes/transport/packer.cc                        kPause)
dogfs_private_names(nodes/transport/shard_sender.cc                  kPieceBytes kRetryPause)
dogfs_private_names(sim/check/linearizability.cc                     says_nothing)
dogfs_private_names(sim/check/storage/shard_census.cc                Demand)
dogfs_private_names(sim/run/faults/injector.cc                              has)
dogfs_private_names(tests/conformance/compute_test.cc                Failure)
dogfs_private_names(tests/conformance/net_test.cc                    accept_one connect_to text_of)
dogfs_private_names(tests/conformance/parking.cc                     kAsTuple)
dogfs_private_names(tests/conformance/simulated_world.cc             kPatience)
dogfs_private_names(tests/core/chunk/append_fault_test.cc            Ledger work)
dogfs_private_names(tests/core/chunk/append_logs_test.cc             Ledger Log code_of play)
dogfs_private_names(tests/core/chunk/shard_file_test.cc              kCluster kOrigin)
dogfs_private_names(tests/core/chunk/store_race_test.cc              code_of kName note)
dogfs_private_names(tests/core/chunk/store_test.cc                   code_of kReplicas kShape)
dogfs_private_names(tests/core/namespace/btree_test.cc               Model)
dogfs_private_names(tests/core/namespace/import_test.cc              OldCluster)
dogfs_private_names(tests/core/namespace/trash_test.cc               kAda)
dogfs_private_names(tests/core/raft/lessons_test.cc                  Group)
dogfs_private_names(tests/core/raft/membership_test.cc               member run)
dogfs_private_names(tests/core/raft/quorum_test.cc                   member)
dogfs_private_names(tests/core/raft/record_test.cc                   kGroup member)
dogfs_private_names(tests/core/rpc/call_test.cc                      Heard One Tally call_into hang hang_setup)
dogfs_private_names(tests/core/wal/snapshot_file_test.cc             Rig)
dogfs_private_names(tests/nodes/chunk/uploads_test.cc                kCell)
dogfs_private_names(tests/nodes/client/inline_test.cc                Outcome put_and_get)
dogfs_private_names(tests/process/append_test.cc                     Refused)
dogfs_private_names(tests/sim/check/appends_test.cc                  Forged)
dogfs_private_names(tests/sim/check/expiry_test.cc                   Forged kRules)
dogfs_private_names(tests/sim/check/history_search_test.cc           breaches)
dogfs_private_names(tests/sim/check/shard_census_test.cc             Machine)
dogfs_private_names(tools/bench/data/large_part.cc                   kShards)
dogfs_private_names(tools/bench/data/small_part.cc                   kClients kReplicas kShards)
dogfs_private_names(tools/bench/load.cc                              Clock kLookEvery)
dogfs_private_names(tools/bench/metadata/etcd_cluster.cc             kLook)
dogfs_private_names(tools/bench/metadata/etcd_dialect.cc             FrameType put_frame)
dogfs_private_names(tools/dogfs/cluster_commands/cluster_commands.cc Command Perform add)
dogfs_private_names(tools/dogfs/cluster_commands/cluster_view.cc     show_servers)
dogfs_private_names(tools/dogfs/files/file_commands.cc               is_directory show)
dogfs_private_names(tools/dogfs/files/inode_commands.cc              change)
dogfs_private_names(tools/dogfs/files/transfer_commands.cc           add)
dogfs_private_names(tools/dogfs/local_cluster/local_cluster.cc       kLook)
dogfs_private_names(tools/dogfs/local_cluster/port.cc                kLook)
dogfs_private_names(tools/dogfs/recovery/export_commands.cc          Perform)
dogfs_private_names(tools/dogfs/recovery/inspect_command.cc          show)
dogfs_private_names(tools/dogfs/server/server_commands.cc            directories_of)
