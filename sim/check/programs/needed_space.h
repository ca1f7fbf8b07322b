#pragma once
// NeededSpace: counts the bytes that a client can still read, in its files and its snapshots, and
// compares them with the bytes that an idle cluster stores. It uses no count of the product. Pure.

#include <map>
#include <string>

#include "sim/check/programs/program_tree.h"

namespace dogfs::sim {

struct NeededSpace {
  std::map<metadata::SnapshotNumber, ProgramTree> trees;  // 0: the present

  // Both describe the first flaw, or return "". `listed` has the bytes that each snapshot frees.
  std::string find_waste(uint64_t block_bytes,
                         std::map<metadata::SnapshotNumber, uint64_t> listed) const;
  // After a conversion, each file has its directory's storage policy, unless it shares its blocks.
  // `before` is from the start of the conversion.
  std::string find_unconverted(const NeededSpace& before) const;
};

}  // namespace dogfs::sim
