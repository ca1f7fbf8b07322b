#pragma once
// Encrypts the files that exist below a path: plain files in encrypted directories, and all files
// with an older version of their key. Noncurrent versions are included. For administrators.
//
// Each file changes by one log entry, and only if nobody has changed it since it was read. So the
// work may be cancelled anywhere; the next call skips the files that are done.

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "nodes/client/client.h"

namespace dogfs::nodes {

struct EncryptionOptions {
  // In directories that are encrypted with this key, files with any other key are re-encrypted,
  // too.
  std::string key_name;
  // Called before each file is rewritten. Returns a progress callback for it, which may be empty.
  std::function<std::function<void(uint64_t)>(const std::string& path)> begins;
};

// Files that are still plain, or still have an older version of their key.
struct RemainingFiles {
  static constexpr size_t kExamplesMax = 10;
  uint64_t files = 0;
  uint64_t bytes = 0;
  std::vector<std::string> examples;  // paths, perhaps with a cause
};

struct EncryptionReport {
  uint64_t encrypted = 0;  // plain files that were encrypted
  uint64_t rekeyed = 0;    // files that were re-encrypted from another key
  uint64_t versions = 0;   // noncurrent versions among `encrypted` and `rekeyed`
  uint64_t bytes = 0;

  struct Remaining {
    RemainingFiles failed;
    RemainingFiles locked;
    RemainingFiles unencrypted_directories;
    RemainingFiles trash;
    RemainingFiles upload_parts;
    RemainingFiles hard_links;  // skipped: a rewrite would break the links
    RemainingFiles sparse;      // skipped: a rewrite would fill the holes
  } remaining;
  // The snapshots that have a plain file, or a file with an older key, below the path.
  std::vector<metadata::TreeSnapshot> snapshots;
  Code failure = Code::kUnavailable;  // the error code of the first file that failed
  uint64_t customer_keys = 0;         // files whose key the cluster does not have
  uint64_t special_files = 0;         // symbolic links, pipes, sockets and devices
  // The puts in progress in the whole cluster. They may have begun with an older key.
  uint64_t running_puts = 0;
  // Files that this call rewrote, and whose old bytes share a block with others until compaction.
  RemainingFiles packed;
  uint64_t packs = 0;              // the number of blocks that hold old bytes of `packed` files
  uint64_t unused_pack_bytes = 0;  // cluster-wide; open packs are not counted
};

// Returns kUnsupported, with advice, if the cluster version is below kKeyReplacementVersion.
Result<void> check_can_rewrite(uint32_t cluster_version);

// A file that fails is reported, and the work goes on. kNotFound; kDenied; kUnsupported;
// kUnavailable: there is no leader, or the leader lacks the master key.
Task<Result<EncryptionReport>> encrypt_existing(Env& env, Client& client, std::string path,
                                                EncryptionOptions options);

}  // namespace dogfs::nodes
