#pragma once
// The mutants of encryption at rest, for the table of ../mutants.h: one for each check that could
// be left out.

#include <vector>

#include "sim/check/mutant.h"

namespace dogfs::sim {

inline std::vector<Mutant> encryption_mutants() {
  return {
      {"M250", {Oracle::kSecrecy}, "encryption_probes"},
      {"M251", {Oracle::kSecrecy}, "encryption_probes"},
      {"M252", {Oracle::kSecrecy}, "encryption_probes"},
      {"M253", {Oracle::kSecrecy}, "encryption_probes"},
      {"M254", {Oracle::kWrongBytes}, "open_reads.encrypted"},
      {"M255", {Oracle::kSecrecy}, "encryption_probes"},
      {"M256", {Oracle::kSecrecy}, "encryption_probes"},
      {"M257", {Oracle::kWrongBytes}, "open_reads.encrypted"},
      {"M258", {Oracle::kSecrecy}, "unwarned_puts"},
      {"M259", {Oracle::kSecrecy}, "unwarned_puts"},
      {"M260", {Oracle::kSecrecy}, "encryption_probes"},
  };
}

// Of the use of keys, and of files that are encrypted in place.
inline std::vector<Mutant> rewrite_mutants() {
  return {
      {"M380", {Oracle::kSecrecy}, "key_streams_judged"},
      {"M381", {Oracle::kSecrecy}, "key_streams_judged"},
      {"M382", {Oracle::kSecrecy}, "key_streams_judged"},
      {"M383", {Oracle::kSecrecy}, "key_streams_judged"},
      {"M384", {Oracle::kDurability}, "files_rewritten"},
      {"M385", {Oracle::kWrongBytes}, "files_rewritten"},
      {"M386", {Oracle::kSecrecy}, "files_rewritten"},
      {"M387", {Oracle::kSecrecy}, "encryption_probes"},
      {"M390", {Oracle::kSecrecy}, "encryption_probes"},
      {"M391", {Oracle::kSecrecy}, "encryption_probes"},
  };
}

}  // namespace dogfs::sim
