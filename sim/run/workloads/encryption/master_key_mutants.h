#pragma once
// The mutants of the master key's safekeeping, for the table of ../mutants.h. The operator's
// mishaps with key files find them.

#include <vector>

#include "sim/check/mutant.h"

namespace dogfs::sim {

inline std::vector<Mutant> master_key_mutants() {
  return {
      {"M370",
       "a new key file drops the ring's master key from memory",
       {Oracle::kDurability},
       "key_mishaps"},
      {"M371",
       "a lost key file still counts as holding its keys",
       {Oracle::kStatus},
       "key_mishaps"},
      {"M372",
       "a leader without the master key is no error",
       {Oracle::kStatus},
       "key_mishaps.broken"},
      {"M373",
       "the ring moves to a master key that a server lacks",
       {Oracle::kDurability},
       "key_mishaps.forgotten_server"},
      {"M374",
       "ok-to-stop overlooks a master key that is only in memory",
       {Oracle::kStatus},
       "key_mishaps.broken"},
      {"M375",
       "the server with the last file of the master key may be removed",
       {Oracle::kStatus},
       "key_mishaps.last_file"},
      {"M394",
       "a leader that holds the master key hands its group over",
       {Oracle::kLiveness},
       "disk_searches"},
      {"M395",
       "a master key that is still in memory may be given up",
       {Oracle::kDurability},
       "key_mishaps.broken"},
  };
}

}  // namespace dogfs::sim
