#pragma once
// The mutants of encryption at rest, for the table of ../mutants.h: one for each check that could
// be left out.

#include <vector>

#include "sim/check/mutant.h"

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

// Of the use of keys, and of files that are encrypted in place.
inline std::vector<Mutant> rewrite_mutants() {
  return {
      {"M380", "all puts of a grant have the same key", {Oracle::kSecrecy}, "key_streams_judged"},
      {"M381", "the frames of a put have the same nonce", {Oracle::kSecrecy}, "key_streams_judged"},
      {"M382",
       "a client keeps a key that was rotated away",
       {Oracle::kSecrecy},
       "key_streams_judged"},
      {"M383",
       "the leader grants the oldest version of a key",
       {Oracle::kSecrecy},
       "key_streams_judged"},
      {"M384",
       "a rewrite replaces a file that was changed meanwhile",
       {Oracle::kDurability},
       "files_rewritten"},
      {"M385", "a rewrite changes the ETag", {Oracle::kWrongBytes}, "files_rewritten"},
      {"M386",
       "an older key is sought only in the first segment",
       {Oracle::kSecrecy},
       "files_rewritten"},
      {"M387",
       "a plain file moves between encrypted directories",
       {Oracle::kSecrecy},
       "encryption_probes"},
      {"M390",
       "the proof of a grant leaves out its nonce",
       {Oracle::kSecrecy},
       "encryption_probes"},
      {"M391", "a user may rewrite a file", {Oracle::kSecrecy}, "encryption_probes"},
  };
}

}  // namespace dogfs::sim
