#pragma once
// The mutants of encryption at rest, for the table of ../mutants.h: one for each check that could
// be left out.

#include <vector>

#include "sim/run/mutants.h"

namespace dogfs::sim {

inline std::vector<Mutant> encryption_mutants() {
  return {
      {"M250",
       "a change of the key ring may replace a key",
       {Oracle::kSecrecy},
       "encryption_probes"},
      {"M251",
       "a plain put is published in a directory that is encrypted by now",
       {Oracle::kSecrecy},
       "encryption_probes"},
      {"M252",
       "a plain file is copied or moved into an encrypted directory",
       {Oracle::kSecrecy},
       "encryption_probes"},
      {"M253",
       "records are appended in an encrypted directory",
       {Oracle::kSecrecy},
       "encryption_probes"},
      {"M254",
       "a truncation cuts into an encrypted frame",
       {Oracle::kWrongBytes},
       "open_reads.encrypted"},
      {"M255",
       "a plain upload begins in an encrypted directory",
       {Oracle::kSecrecy},
       "encryption_probes"},
      {"M256",
       "a client that cannot decrypt is given cipher text",
       {Oracle::kSecrecy},
       "encryption_probes"},
      {"M257",
       "a read within an encrypted frame begins at the frame",
       {Oracle::kWrongBytes},
       "open_reads.encrypted"},
      {"M258",
       "a small file is packed before its directory is asked",
       {Oracle::kSecrecy},
       "unwarned_puts"},
      {"M259",
       "plain inline bytes are refused only after they are in the log",
       {Oracle::kSecrecy},
       "unwarned_puts"},
      {"M260",
       "a put may name a key that was granted to another user",
       {Oracle::kSecrecy},
       "encryption_probes"},
  };
}

}  // namespace dogfs::sim
