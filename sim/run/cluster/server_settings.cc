#include "sim/run/cluster/server_settings.h"

#include "core/base/check.h"
#include "core/namespace/api/cluster_version.h"
#include "core/placement/policy.h"

namespace dogfs::sim {
namespace {

nodes::Founding bootstrap_settings_of(const ClusterShape& shape) {
  const auto policy = placement::Policy::parse(shape.policy);
  CHECK(policy, "{}", shape.policy);
  const auto version = shape.older_build ? shape.older_build : shape.version;
  return {.policy = *policy,
          .block_bytes = shape.block_bytes,
          .cell_bytes = shape.cell_bytes,
          .inline_bytes = shape.inline_bytes,
          .cluster_version = shape.groups.upgrade_at ? metadata::kGroupsVersion : version};
}

}  // namespace

nodes::MetadataNodeOptions metadata_settings(const ClusterShape& shape) {
  nodes::MetadataNodeOptions options;
  options.founding = bootstrap_settings_of(shape);
  options.deletion.grace = shape.deletion_grace;
  options.deletion.step_entries = shape.removal_step;
  options.rewrites.sparse_for = shape.compact_after;
  if (shape.cold_after > 0s) options.rewrites = {shape.compact_after, shape.cold_after, 2048};
  options.repair.rebuild_after = shape.rebuild_after;
  if (shape.uneven_disks) options.repair.apart_percent = 1;
  options.expiry.session_silence = shape.session_silence;
  options.expiry.lease_silence = shape.lease_silence;
  options.expiry.claim_silence = shape.claim_silence;
  options.groups.stripe_names = shape.groups.stripe_names.value_or(options.groups.stripe_names);
  options.groups.split_rows = shape.groups.split_rows.value_or(options.groups.split_rows);
  options.groups.replace_after = shape.groups.replace_after.value_or(options.groups.replace_after);
  options.raft.tick = shape.tick;
  options.raft.lease_drift_percent = shape.lease_drift_percent;
  if (shape.snapshot_after_bytes > 0)
    options.raft.snapshot_after_bytes = shape.snapshot_after_bytes;
  options.raft.reserve_bytes = shape.reserve_bytes;
  options.raft.tail_entries = shape.log_tail.value_or(options.raft.tail_entries);
  if (!shape.scaled) return options;
  options.repair.scan_every = 5s;
  options.report_every = 20s;
  options.groups.hibernate_after = 1s;
  options.groups.gather_pulses_from = 6;  // runs cover relayed and direct keep-alives
  options.raft.zeros_ahead_bytes = 2048;  // little WAL preallocation, so a full disk shows soon
  return options;
}

nodes::ChunkNodeOptions chunk_settings(const ClusterShape& shape) {
  nodes::ChunkNodeOptions options;
  if (shape.scaled) options.scrub = {.delay = 3s, .every = kScaledScrubEvery, .logs_every = 4s};
  options.scrub.bytes_per_second = shape.scrub_bytes_per_second;
  options.append_idle = shape.append_idle;
  options.rewrites.bytes_per_second = shape.compaction_bytes_per_second;
  return options;
}

}  // namespace dogfs::sim
