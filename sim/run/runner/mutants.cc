#include "sim/run/runner/mutants.h"

#include "sim/run/runner/drills/backlog_drill.h"
#include "sim/run/runner/drills/drill_mutants.h"
#include "sim/run/workloads/workloads.h"

namespace dogfs::sim {

namespace {

std::vector<Mutant> first_mutants() {
  return {
      {"M1", {Oracle::kElectionSafety, Oracle::kCommittedLedger, Oracle::kLogMatching}, "kill"},
      {"M2", {Oracle::kCommittedLedger, Oracle::kLeaderCompleteness}, "elections"},
      {"M3", {Oracle::kLeaderCompleteness, Oracle::kCommittedLedger}, "elections"},
      {"M5",
       {Oracle::kDurability, Oracle::kCommittedLedger, Oracle::kLeaderCompleteness,
        Oracle::kPersistence},
       "power_loss"},
      {"M6",
       {Oracle::kDurability, Oracle::kCommittedLedger, Oracle::kLeaderCompleteness,
        Oracle::kLogMatching, Oracle::kElectionSafety, Oracle::kPersistence},
       "disk.sync_error.effect"},
      {"M7",
       {Oracle::kPersistence, Oracle::kCommittedLedger, Oracle::kLeaderCompleteness},
       "log_damaged"},
      {"M9", {Oracle::kStateDigest, Oracle::kCommittedLedger}, "snapshots_restored"},
      {"M11",
       {Oracle::kQuorumIntersection, Oracle::kElectionSafety, Oracle::kCommittedLedger},
       "membership_changes"},
      {"M12",
       {Oracle::kQuorumIntersection, Oracle::kElectionSafety, Oracle::kCommittedLedger},
       "membership_changes"},
      {"M14", {Oracle::kLinearizability, Oracle::kLinearizationSearch}, "elections"},
      {"M15",
       {Oracle::kStateDigest, Oracle::kExactlyOnce, Oracle::kInvariants},
       "snapshots_restored"},
      {"M16", {Oracle::kLiveness}, "partition_one_way"},
  };
}

std::vector<Mutant> later_mutants() {
  return {
      {"M17", {Oracle::kDurability}, "power_loss"},
      {"M23", {Oracle::kDurability, Oracle::kInvariants}, "operations.done"},
      {"M28", {Oracle::kDurability}, "disk.lost_entry.effect"},
      {"M30", {Oracle::kLiveness}, "disk_stall"},
      {"M33", {Oracle::kLogMatching, Oracle::kCommittedLedger}, "snapshots_restored"},
      {"M34", {Oracle::kLiveness}, "partition"},
      {"M36", {Oracle::kDurability, Oracle::kLinearizability}, "appends"},
      {"M37", {Oracle::kDurability, Oracle::kLinearizability}, "appends"},
      {"M38", {Oracle::kDurability, Oracle::kLinearizability, Oracle::kInvariants}, "appends"},
      {"M39",
       {Oracle::kLinearizability, Oracle::kLinearizationSearch, Oracle::kInvariants},
       "elections"},
      {"M40",
       {Oracle::kPersistence, Oracle::kDurability, Oracle::kLinearizability, Oracle::kInvariants},
       "appends"},
      {"M41", {Oracle::kDurability, Oracle::kLinearizability, Oracle::kInvariants}, "appends"},
      {"M42", {Oracle::kExactlyOnce}, "appends"},
      {"M43",
       {Oracle::kLeaderCompleteness, Oracle::kCommittedLedger, Oracle::kElectionSafety},
       "lost_disk"},
      {"M46", {Oracle::kExpiry}, "wall_clock"},
      {"M490",
       {Oracle::kWrongBytes, Oracle::kDurability, Oracle::kLinearizability},
       "corruption.effect"},
      {"M491", {Oracle::kLockout}, "admin_upgrade.effect"},
      {"M101", {Oracle::kCrash}, "disk_slow", true},
  };
}

// Of what is made anew or moved.
std::vector<Mutant> repair_mutants() {
  return {
      {"M19", {Oracle::kDurability, Oracle::kInvariants, Oracle::kSpace}, "blocks_repaired"},
      {"M20",
       {Oracle::kWrongBytes, Oracle::kDurability, Oracle::kRedundancy},
       "disk.bit_rot.effect"},
      {"M22", {Oracle::kRedundancy}, "blocks_repaired"},
      {"M26", {Oracle::kRedundancy}, "blocks_repaired"},
      {"M112", {Oracle::kRedundancy}, "blocks_repaired", true},
      {"M45", {Oracle::kDurability}, "blocks_repaired"},
      {"M420", {Oracle::kSpace}, "drill_orphans_without_row"},
      {"M44", {Oracle::kDurability, Oracle::kRedundancy, Oracle::kInvariants}, "blocks_repaired"},
  };
}

// Each shows that drawn runs reach a corner.
std::vector<Mutant> corner_mutants() {
  return {
      {"M113", {Oracle::kDurability}, "kill", true},
      {"M114", {Oracle::kDurability, Oracle::kWrongBytes, Oracle::kLinearizability}, "census_puts"},
      {"M115",
       {Oracle::kPersistence, Oracle::kCommittedLedger, Oracle::kLeaderCompleteness,
        Oracle::kLiveness},
       "log_entries"},
      {"M116", {Oracle::kElectionSafety}, "clog"},
      {"M117", {Oracle::kLinearizability, Oracle::kLinearizationSearch}, "partition"},
      {"M118", {Oracle::kVerdict}, "shards_lost"},
      {"M150", {Oracle::kScrub}, "disk.bit_rot"},
      {"M151", {Oracle::kVerdict}, "shards_lost"},
      {"M119", {Oracle::kInvariants, Oracle::kSpace}, "census_shards"},
  };
}

// Of pins, placement, verdicts, imports, restores and late deletions.
std::vector<Mutant> safekeeping_mutants() {
  return {
      {"M475", {Oracle::kDurability}, "pinned_reads"},
      {"M476", {Oracle::kExpiry}, "long_pins"},
      {"M3100", {Oracle::kExpiry}, "", true},
      {"M477", {Oracle::kSpread}, "placements_with_choice"},
      {"M478", {Oracle::kVerdict}, "passing_read_errors"},
      {"M479", {Oracle::kInvariants}, "imports_judged"},
      {"M480", {Oracle::kInvariants}, "imports_judged"},
      {"M481", {Oracle::kS3Model}, "objects.rest_version_restores"},
      {"M482", {Oracle::kS3Model}, "objects.rest_restores"},
      {"M3200", {Oracle::kS3Model}, ""},
      {"M3201", {Oracle::kInvariants}, "exports_judged"},
      {"M483", {Oracle::kS3Model}, "held_up.sweepers"},
      {"M484", {Oracle::kDurability}, "drill_orders_outdated"},
  };
}

// Of gateways.
std::vector<Mutant> gateway_mutants() {
  constexpr std::string_view kBugs[] = {"M110", "M111", "M120", "M330", "M331", "M332", "M170",
                                        "M171", "M172", "M173", "M174", "M175", "M176", "M177",
                                        "M178", "M179", "M180", "M181", "M182", "M183", "M184",
                                        "M185", "M186", "M187", "M190", "M191", "M192", "M265",
                                        "M266", "M267", "M268", "M269", "M342", "M5100"};
  std::vector<Mutant> all;
  for (const std::string_view id : kBugs) all.push_back({id, {Oracle::kS3Model}, "objects"});
  all.push_back({"M275", {Oracle::kS3Model}, "objects", true});
  constexpr std::string_view kOfSignOn[] = {"M270", "M271", "M272", "M273", "M274", "M340", "M341"};
  for (const std::string_view id : kOfSignOn)
    all.push_back({id, {Oracle::kRights}, "sign_on.admitted"});
  all.push_back({"M393", {Oracle::kRights}, "sign_on.expired_key"});
  for (const Mutant& mutant : safekeeping_mutants()) all.push_back(mutant);
  return all;
}

// Of what is stored once for many: packs, and blocks that are known by their content.
std::vector<Mutant> storage_mutants() {
  return {
      {"M102", {Oracle::kSpace}, "appends"},
      {"M103", {Oracle::kSpace}, "pack_moves"},
      {"M450", {Oracle::kDurability}, "shards_sent_elsewhere"},
      {"M440", {Oracle::kInvariants, Oracle::kCrash, Oracle::kDurability}, "copy_steps"},
      {"M104",
       {Oracle::kDurability, Oracle::kLinearizability, Oracle::kWrongBytes, Oracle::kInvariants},
       "pack_moves"},
      {"M105", {Oracle::kDurability, Oracle::kInvariants}, "blocks_deduplicated"},
      {"M106", {Oracle::kDurability}, "packed_puts"},
      {"M107", {Oracle::kIdentity}, "missing_mount"},
  };
}

// Of what an operator is told.
std::vector<Mutant> operations_mutants() {
  return {
      {"M160", {Oracle::kStatus}, "drill_disks_replaced"},
      {"M161", {Oracle::kStatus}, "drill_disks_replaced"},
      {"M162", {Oracle::kStatus}, "stops_allowed"},
      {"M163", {Oracle::kStatus}, "status_whole"},
      {"M451", {Oracle::kService}, "clog.effect"},
      {"M452", {Oracle::kLiveness}, "clog.effect", true},
      {"M455", {Oracle::kFalseAlarm}, "slow_leader_handovers"},
      {"M465", {Oracle::kService}, "servers_called_slow"},
      {"M466", {Oracle::kSlowServers}, "servers_called_slow"},
      {"M467", {Oracle::kSlowServers}, "all_chunk_links_slow"},
      {"M164", {Oracle::kStatus}, "status_whole"},
      {"M165", {Oracle::kRepairBound}, "drill_servers_stopped"},
      {"M166", {Oracle::kRollback}, "drill_rollbacks"},
      {"M300", {Oracle::kLinearizability}, "inline_size_lowered"},
      {"M301", {Oracle::kLinearizability}, "inline_size_lowered"},
  };
}

// Of what a leader believes.
std::vector<Mutant> overload_mutants() {
  return {
      {"M470", {Oracle::kService, Oracle::kLiveness}, "arrivals_refused"},
      {"M471", {Oracle::kService, Oracle::kLiveness}, "arrivals_refused"},
      {"M472", {Oracle::kService, Oracle::kLiveness}, "refused_for_overload"},
      {"M473", {Oracle::kService, Oracle::kSituation}, "arrivals_refused", true},
  };
}

std::vector<Mutant> leadership_mutants() {
  return {
      {"M130", {Oracle::kLease}, "leases_judged"},
      {"M131", {Oracle::kMatchIndex}, "elections"},
      {"M133", {Oracle::kLease}, "leases_judged"},
      {"M132", {Oracle::kVotes}, "elections"},
      {"M5500", {Oracle::kLeaderCompleteness, Oracle::kCommittedLedger}, "elections"},
      {"M5501",
       {Oracle::kPersistence, Oracle::kCommittedLedger, Oracle::kLeaderCompleteness},
       "power_loss"},
  };
}

std::vector<Mutant> read_mutants() {
  return {
      {"M193", {Oracle::kWrongBytes, Oracle::kS3Model}, "open_reads"},
      {"M194",
       {Oracle::kWrongBytes, Oracle::kS3Model, Oracle::kLinearizability},
       "operations.done"},
      {"M195",
       {Oracle::kLinearizability, Oracle::kLinearizationSearch, Oracle::kS3Model,
        Oracle::kWrongBytes},
       "elections"},
      {"M196", {Oracle::kWrongBytes}, "open_files_cut"},
      {"M197", {Oracle::kWrongBytes}, "open_files_cut"},
      {"M521",
       {Oracle::kLinearizability, Oracle::kLinearizationSearch, Oracle::kWrongBytes,
        Oracle::kDurability},
       "gets_guessed"},
      {"M522",
       {Oracle::kWrongBytes, Oracle::kDurability, Oracle::kS3Model, Oracle::kRedundancy},
       "disk.bit_rot.effect"},
      {"M5000",
       {Oracle::kWrongBytes, Oracle::kDurability, Oracle::kS3Model},
       "stored_sends_spoiled"},
      {"M5001",
       {Oracle::kWrongBytes, Oracle::kDurability, Oracle::kS3Model},
       "stored_sends_spoiled"},
      {"M523", {Oracle::kWrongBytes, Oracle::kDurability, Oracle::kS3Model}, "disk.bit_rot.effect"},
  };
}

std::vector<Mutant> identity_mutants() {
  return {
      {"M200", {Oracle::kRights}, "secure_runs"},
      {"M201", {Oracle::kRights}, "secure_runs"},
      {"M202", {Oracle::kRights}, "secure_runs"},
      {"M203", {Oracle::kRights}, "secure_runs"},
      {"M204", {Oracle::kRights}, "keys_ended"},
      {"M205", {Oracle::kRights}, "admitted.new_server"},
      {"M206", {Oracle::kRights}, "secure_runs"},
      {"M207", {Oracle::kRights}, "admitted.new_server"},
      {"M208", {Oracle::kRights}, "secure_runs"},
      {"M209", {Oracle::kRights}, "secure_runs"},
      {"M210", {Oracle::kLockout}, "admitted.new_server"},
      {"M211", {Oracle::kRights}, "secure_runs"},
      {"M212", {Oracle::kRights}, "secure_runs"},
      {"M213", {Oracle::kRights}, "authorities_retired"},
      {"M350", {Oracle::kRights}, "root_keys_retired"},
      {"M351", {Oracle::kLockout, Oracle::kRights}, "root_keys_replaced"},
      {"M352", {Oracle::kRights}, "root_keys_retired"},
      {"M353", {Oracle::kRights}, "root_keys_retired"},
      {"M214", {Oracle::kRights}, "secure_runs"},
      {"M215", {Oracle::kRights}, "admitted.new_server"},
      {"M216", {Oracle::kRights, Oracle::kLockout}, "power_loss", true},
  };
}

// Of servers' keys in the procedures of an operator.
std::vector<Mutant> server_key_mutants() {
  return {
      {"M360", {Oracle::kLockout, Oracle::kLiveness}, "servers_readmitted", true},
      {"M361", {Oracle::kLockout}, "drill_keyless_disks"},
      {"M362", {Oracle::kRights}, "drill_keys_discarded"},
      {"M363", {Oracle::kRights}, "drill_keys_discarded"},
      {"M364", {Oracle::kDurability}, "drill_revocations"},
      {"M365", {Oracle::kRedundancy}, "", true},
  };
}

// Of the rights of users and chunk servers at the metadata leader.
std::vector<Mutant> rights_mutants() {
  constexpr std::string_view kBugs[] = {"M220", "M221", "M222", "M223", "M224",
                                        "M225", "M226", "M227", "M228", "M229",
                                        "M230", "M231", "M232", "M233", "M234"};
  std::vector<Mutant> all;
  for (const std::string_view id : kBugs)
    all.push_back({id, {Oracle::kRights, Oracle::kLockout}, "admitted.user_at_work"});
  all.push_back({"M460", {Oracle::kRights, Oracle::kLockout}, "requests_relayed"});
  all.push_back({"M462", {Oracle::kRights}, "admitted.relayed_admin"});
  return all;
}

std::vector<Mutant> capability_mutants() {
  return {
      {"M235", {Oracle::kRights}, "secure_runs"},  {"M236", {Oracle::kRights}, "secure_runs"},
      {"M237", {Oracle::kRights}, "secure_runs"},  {"M238", {Oracle::kRights}, "secure_runs"},
      {"M239", {Oracle::kRights}, "secure_runs"},  {"M240", {Oracle::kRights}, "secure_runs"},
      {"M241", {Oracle::kRights}, "secure_runs"},  {"M242", {Oracle::kRights}, "secure_runs"},
      {"M243", {Oracle::kRights}, "secure_runs"},  {"M244", {Oracle::kRights}, "secure_runs"},
      {"M245", {Oracle::kRights}, "secure_runs"},  {"M388", {Oracle::kRights}, "secure_runs"},
      {"M389", {Oracle::kRights}, "secure_runs"},  {"M392", {Oracle::kRights}, "secure_runs"},
      {"M246", {Oracle::kRights}, "secure_runs"},  {"M247", {Oracle::kRights}, "secure_runs"},
      {"M248", {Oracle::kLockout}, "secure_runs"}, {"M249", {Oracle::kLockout}, "secure_runs"},
      {"M290", {Oracle::kRights}, "secure_runs"},  {"M291", {Oracle::kRights}, "secure_runs"},
      {"M292", {Oracle::kRights}, "secure_runs"},
  };
}

std::vector<Mutant> relay_mutants() {
  return {
      {"M3300", {Oracle::kService}, "faults_of_relays"},
      {"M3301", {Oracle::kService}, "faults_of_relays"},
      {"M461", {Oracle::kService}, "requests_relayed"},
  };
}

std::vector<Mutant> network_mutants() {
  const std::vector<Oracle> unserved = {Oracle::kService, Oracle::kLiveness};
  return {
      {"M6601", {Oracle::kWire, Oracle::kService}, ""},
      {"M6602", {Oracle::kWire}, "wire_transfers"},
      {"M6603", unserved, "far_voters"},
      {"M6604", unserved, "servers_retired"},
      {"M6605", {Oracle::kWire}, "wire_near_reads"},
      {"M6606", {Oracle::kWire}, "wire_transfers"},
      {"M6608", unserved, "slow_names.effect"},
      {"M6609", unserved, "new_address_of_all"},
  };
}

std::vector<Mutant> all_mutants() {
  std::vector<Mutant> all = first_mutants();
  for (const Mutant& mutant : later_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : backlog_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : network_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : relay_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : small_drill_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : repair_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : storage_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : gateway_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : corner_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : operations_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : leadership_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : overload_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : read_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : identity_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : server_key_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : rights_mutants()) all.push_back(mutant);
  for (const Mutant& mutant : capability_mutants()) all.push_back(mutant);
  for (const WorkloadKind& kind : workload_kinds())
    for (const auto& some : kind.mutants) all.insert(all.end(), some.begin(), some.end());
  return all;
}

}  // namespace

const std::vector<Mutant>& mutants() {
  static const std::vector<Mutant> kMutants = all_mutants();
  return kMutants;
}

const Mutant& canary() {
  static const Mutant kCanary = {"CANARY", {Oracle::kCanary}, ""};
  return kCanary;
}

}  // namespace dogfs::sim
