#pragma once
// Drills: an operator follows the manual on a small cluster of its own, and believes what the
// cluster says. No other fault comes, so every answer can be held to its word. The shape of the
// cluster and the steps are drawn from the seed. README.md says what each drill demands.

#include <cstdint>
#include <optional>

#include "sim/run/runner/run.h"

namespace dogfs::sim {

// Replaces disks behind a green status, stops what ok-to-stop allows, and drains by the plan.
RunResult run_maintenance_drill(uint64_t seed, bool secure, const RunOptions& options);
// Splits a cluster whose metadata servers share machines, crowds a group, and loses a server.
RunResult run_layout_drill(uint64_t seed, const RunOptions& options);
// Removes many blocks beside a dead chunk server and an election, and counts the leaders' work.
RunResult run_backlog_drill(uint64_t seed, const RunOptions& options);
// Restores all metadata servers from copies, and then takes one of the two ways out.
RunResult run_rollback_drill(uint64_t seed, bool secure, const RunOptions& options);
// Loses the majority of a partitioned cluster, and recovers it by force from two survivors.
RunResult run_recovery_drill(uint64_t seed, bool secure, const RunOptions& options);
// A chunk server returns with shards that no row names, in a cluster of one group or several.
RunResult run_orphan_drill(uint64_t seed, bool secure, const RunOptions& options);
// Takes the quorum of one of four groups, and demands that the others do not notice.
RunResult run_lost_group_drill(uint64_t seed, bool secure, const RunOptions& options);
// Sets one clock after the other wrong by years, under lifecycles, locks and a trash.
RunResult run_clock_drill(uint64_t seed, bool secure, const RunOptions& options);
// Fills the memory of one metadata server, and frees it again.
RunResult run_memory_drill(uint64_t seed, bool secure, const RunOptions& options);
// Upgrades a chunk server with a flat directory, cuts the migration, and counts reads of starts.
RunResult run_large_disk_drill(uint64_t seed, const RunOptions& options);
// Transfers files over a narrow link, and counts the bytes on the wire. Without a network it draws
// one.
RunResult run_wire_drill(uint64_t seed, bool secure, std::optional<NetworkShape> network,
                         const RunOptions& options);
// Reads replicated files in a cluster of several sites, and counts the bytes between the sites.
RunResult run_sites_drill(uint64_t seed, bool secure, const RunOptions& options);

// The drill that the scenario names.
RunResult run_drill(const Scenario& scenario, uint64_t seed, const RunOptions& options);
// Adds a drill to the run before it: the run passes if both do.
void add_drill(RunResult& run, RunResult drill);

}  // namespace dogfs::sim
