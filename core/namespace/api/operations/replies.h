#pragma once
// Answers to operations, one struct each. Plain values. A session remembers an answer
// (store/response_coding.h) without the addresses of servers, which are filled in each time the
// answer is given.

#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/namespace/api/inode.h"
#include "core/namespace/api/operations/blocks.h"
#include "core/placement/policy.h"

namespace dogfs::metadata {

struct Done {
  void describe(auto&) {}
  bool operator==(const Done&) const = default;
};

struct NodeRegistered {
  NodeId node;
  MapVersion version;
  void describe(auto& fields) {
    fields(1, "node", node);
    fields(2, "version", version);
  }
  bool operator==(const NodeRegistered&) const = default;
};

struct ClientRegistered {
  ClientId client;
  Epoch epoch;
  uint32_t inline_bytes = 0;  // files up to this size are stored in their inode
  void describe(auto& fields) {
    fields(1, "client", client);
    fields(2, "epoch", epoch);
    fields(3, "inline_bytes", inline_bytes);
  }
  bool operator==(const ClientRegistered&) const = default;
};

struct UploadStarted {
  FileHandle file;
  Epoch epoch;
  placement::Policy policy;
  uint64_t block_bytes = 0;
  uint32_t cell_bytes = 0;
  ContentMode content_mode = ContentMode::kNone;
  void describe(auto& fields) {
    fields(1, "file", file);
    fields(2, "epoch", epoch);
    fields(3, "policy", policy);
    fields(4, "block_bytes", block_bytes);
    fields(5, "cell_bytes", cell_bytes);
    fields(6, "content_mode", content_mode);
  }
  bool operator==(const UploadStarted&) const = default;
};

struct BlocksAllocated {
  placement::Policy policy;
  std::vector<PlacedBlock> blocks;
  // If these blocks fail, temporary replicas on this many servers may replace them. 0: not allowed.
  uint32_t stand_in_servers = 0;
  void describe(auto& fields) {
    fields(1, "policy", policy);
    fields(2, "blocks", blocks, limits::kBlocksPerAllocation);
    fields(60, "stand_in_servers", stand_in_servers);
  }
  bool operator==(const BlocksAllocated&) const = default;
};

struct BlocksUsed {
  uint32_t blocks = 0;  // how many of the requested blocks were used, from the first on
  void describe(auto& fields) { fields(1, "blocks", blocks); }
  bool operator==(const BlocksUsed&) const = default;
};

struct StepTaken {
  uint32_t entries = 0;
  bool more = false;
  void describe(auto& fields) {
    fields(1, "entries", entries);
    fields(2, "more", more);
  }
  bool operator==(const StepTaken&) const = default;
};

// The file's open append block: `block` begins at its file_offset, has length 0, and its shards are
// the replicas; the server of shard 0 is the primary.
struct AppendOpened {
  FileHandle file;
  placement::Policy policy;  // the file's policy, to which the block will be converted
  PlacedBlock block;
  Epoch epoch;
  uint32_t ordinal = 0;   // counts the file's append blocks, from 1 up
  uint64_t capacity = 0;  // bytes that fit the block
  void describe(auto& fields) {
    fields(1, "file", file);
    fields(2, "policy", policy);
    fields(3, "block", block);
    fields(4, "epoch", epoch);
    fields(5, "ordinal", ordinal);
    fields(6, "capacity", capacity);
  }
  bool operator==(const AppendOpened&) const = default;
};

// A sealed append block whose logs are still there.
struct AppendLog {
  BlockId block;
  Generation generation;  // the generation of the append logs
  uint64_t length = 0;
  uint32_t ordinal = 0;
  std::vector<PlacedShard> holders;  // the replicas that have all its bytes durably
  void describe(auto& fields) {
    fields(1, "block", block);
    fields(2, "generation", generation);
    fields(3, "length", length);
    fields(4, "ordinal", ordinal);
    fields(5, "holders", holders, limits::kShardsMax);
  }
  bool operator==(const AppendLog&) const = default;
};

// Allows the primary to accept records. To detect retries, it must first read the requests in
// `previous`, the file's preceding append block (absent if none, or if its logs are being deleted).
struct AppendActivated {
  PlacedBlock block;  // the append block and its replicas; shard 0 is the primary
  Epoch epoch;
  uint32_t ordinal = 0;
  uint64_t capacity = 0;
  bool first = false;                 // no earlier block has a record of this file
  std::optional<AppendLog> previous;  // the file's preceding append block, if its logs still exist
  bool row_owns_length = false;       // no record is acknowledged before AcknowledgeAppend
  void describe(auto& fields) {
    fields(1, "block", block);
    fields(2, "epoch", epoch);
    fields(3, "ordinal", ordinal);
    fields(4, "capacity", capacity);
    fields(5, "previous", previous);
    fields(6, "first", first);
    fields(7, "row_owns_length", row_owns_length);
  }
  bool operator==(const AppendActivated&) const = default;
};

struct SealBegun {
  Epoch epoch;
  PlacedBlock block;  // the append block and its replicas; shard 0 is the primary
  uint32_t ordinal = 0;
  uint64_t capacity = 0;
  std::vector<uint32_t> lost = {};  // replicas that were reported damaged
  uint32_t quorum = 0;              // complete replicas needed to seal; 0: append_seal_quorum()
  void describe(auto& fields) {
    fields(1, "epoch", epoch);
    fields(2, "block", block);
    fields(3, "ordinal", ordinal);
    fields(4, "capacity", capacity);
    fields(5, "lost", lost, limits::kShardsMax);
    fields(6, "quorum", quorum);
  }
  bool operator==(const SealBegun&) const = default;
};

struct ConversionBegun {
  AppendLog log;  // the replicas from which to read the bytes to re-encode
  placement::Policy policy;
  uint32_t cell_bytes = 0;
  PlacedBlock next;  // the new generation: its length, and the shards that have a server
  void describe(auto& fields) {
    fields(1, "log", log);
    fields(2, "policy", policy);
    fields(3, "cell_bytes", cell_bytes);
    fields(4, "next", next);
  }
  bool operator==(const ConversionBegun&) const = default;
};

}  // namespace dogfs::metadata
