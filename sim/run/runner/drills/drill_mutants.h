#pragma once
// The mutants that the drills of large disks, clocks, memory, damage and running mounts must find.
// They are part of the list in sim/run/runner/mutants.h.

#include <vector>

#include "sim/check/mutant.h"

namespace dogfs::sim {

inline std::vector<Mutant> small_drill_mutants() {
  return {
      {"M4300", {Oracle::kLargeDisks}, ""},
      {"M4301", {Oracle::kRedundancy, Oracle::kDurability, Oracle::kVerdict}, ""},
      {"M4302", {Oracle::kLargeDisks}, ""},
      {"M4310", {Oracle::kTrustedTime}, ""},
      {"M4311", {Oracle::kTrustedTime}, ""},
      {"M4312", {Oracle::kTrustedTime}, ""},
      {"M8500", {Oracle::kTrustedTime}, ""},
      {"M7680", {Oracle::kFileRules}, ""},
      {"M7681", {Oracle::kFileRules}, ""},
      {"M7682", {Oracle::kTrustedTime}, ""},
      {"M7683", {Oracle::kFileRules}, ""},
      {"M7684", {Oracle::kFileRules}, ""},
      {"M7685", {Oracle::kFileRules}, ""},
      {"M7686", {Oracle::kFileRules}, ""},
      {"M7687", {Oracle::kFileRules}, ""},
      {"M7688", {Oracle::kTrustedTime, Oracle::kExpiry}, ""},
      {"M4320", {Oracle::kMemoryBudget}, ""},
      {"M4321", {Oracle::kMemoryBudget}, ""},
      {"M4322", {Oracle::kMemoryBudget}, ""},
      {"M4323", {Oracle::kMemoryBudget}, ""},
      {"M7660", {Oracle::kMemoryBudget, Oracle::kErrors}, ""},
      {"M7661", {Oracle::kMemoryBudget}, ""},
      {"M7662", {Oracle::kMemoryBudget}, ""},
      {"M8203", {Oracle::kFileRules}, ""},
      {"M8204", {Oracle::kMemoryBudget}, ""},
      {"M8205", {Oracle::kMemoryBudget}, ""},
      {"M7663", {Oracle::kDurability}, ""},
      {"M7664", {Oracle::kDurability}, ""},
      {"M7665", {Oracle::kDurability}, ""},
      {"M7666", {Oracle::kStatus}, ""},
      {"M7620", {Oracle::kSpace}, "drill_disks_filled"},
      {"M7621", {Oracle::kSpace}, "drill_disks_filled"},
      {"M7622", {Oracle::kSpace}, "drill_disks_filled"},
      {"M7623", {Oracle::kSpace}, "drill_disks_filled"},
      {"M7624", {Oracle::kSpace}, "drill_disks_filled"},
      {"M7625", {Oracle::kSpace}, "drill_disks_filled"},
      {"M7626", {Oracle::kSpace}, "drill_disks_filled"},
      {"M7627", {Oracle::kSpace}, "drill_disks_filled"},
      {"M7628", {Oracle::kDurability}, "drill_open_blocks_lost"},
      {"M7629", {Oracle::kDurability}, "drill_open_blocks_lost"},
      {"M8300", {Oracle::kPosixModel}, "drill_mount_calls"},
      {"M8301", {Oracle::kRights, Oracle::kPosixModel}, "drill_mount_rights_changed"},
      {"M8302", {Oracle::kPosixModel}, "drill_edits_outdated"},
      {"M8303", {Oracle::kPosixModel}, "drill_edits_outdated"},
      {"M8304", {Oracle::kPosixModel}, "drill_mount_calls"},
      {"M8305", {Oracle::kDurability}, "drill_mount_calls"},
  };
}

}  // namespace dogfs::sim
