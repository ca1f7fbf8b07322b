#pragma once
// The arguments of a put in two calls (pending_put.h). Plain values. Unless a comment says
// otherwise, a field means the same as the field of that name in PutOptions.

#include <functional>
#include <optional>

#include "nodes/client/api/options.h"

namespace dogfs::nodes {

// How the bytes are stored. It is fixed for the whole put.
struct StoreOptions {
  std::optional<placement::Policy> policy = {};
  uint64_t block_bytes = 0;
  uint32_t cell_bytes = 0;
  bool pack = true;
  bool in_blocks = false;
  std::optional<uint64_t> size = {};
  std::function<void(uint64_t bytes)> progress = {};
  uint64_t trace = 0;
  std::optional<size_t> write_memory = {};
  PutEncryption encryption = {};
  // Set if the source is already encrypted with a customer key: its first segment's key reference.
  std::optional<metadata::KeyReference> sealed_by = {};
  bool waits_for_space = true;  // false for optional work, which fails at once on full disks
};

// Which file or object the bytes become, and on which preconditions. It may change with each call.
struct PutTarget {
  bool overwrite = true;
  std::optional<metadata::FileVersion> version = {};
  std::optional<metadata::Keep> keep = {};
  // The S3 object or part to write. Its conditions replace those above, and the put's path only
  // selects the layout.
  std::optional<metadata::ObjectWrite> object = {};
  bool in_place = false;  // the bytes replace those of a file, as in Client::rewrite()
};

struct Publication {
  PutTarget target = {};
  metadata::InodeAttributes attributes = {};
  std::optional<WallTime> modified = {};
  // Set by restores; passed on to metadata::Publish.
  std::vector<metadata::RestoreEntry> restored = {};
};

StoreOptions store_options_of(const PutOptions& options);

}  // namespace dogfs::nodes
