#pragma once
// What a JointReader asks of a group's ReadServer, and the answer. Plain values. A request
// changes no row, so it may be sent again.

#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <variant>
#include <vector>

#include "core/namespace/partition/partial_answer.h"
#include "core/namespace/partition/read_set.h"
#include "core/rpc/types.h"
#include "nodes/metadata/state/write_holds.h"

namespace dogfs::nodes {

// The identity of a query's caller. Each group authorises its own part of the answer.
struct PartialAnswerCaller {
  uint16_t role = 0;
  std::string key;  // the caller's public key; empty if it presented none
  NodeId node;
  std::string name;
  bool pinned = false;
  std::string host;

  static PartialAnswerCaller of(const rpc::Peer& peer);
  // Returns kInvalid if the role or the key is malformed.
  Result<rpc::Peer> peer() const;
  auto fields(this auto& self) {
    return std::tie(self.role, self.key, self.node, self.name, self.pinned, self.host);
  }
};

struct ReadRowsRequest {
  std::vector<metadata::WantedLock> wants = {};
  metadata::PrefetchLimits reach = {};
  auto fields(this auto& self) { return std::tie(self.wants, self.reach); }
};
struct PartialAnswerRequest {
  std::string question;  // an encoded metadata::Question
  PartialAnswerCaller caller;
  metadata::KeyPortion portion;
  auto fields(this auto& self) { return std::tie(self.question, self.caller, self.portion); }
};
// Asks a group to freeze its whole state for this export.
struct FreezeRequest {
  uint64_t export_id = 0;
  uint64_t replaces = 0;  // the export id of the previous attempt
  auto fields(this auto& self) { return std::tie(self.export_id, self.replaces); }
};
// Asks a group to stop delaying writers for this reader.
struct UnfreezeRequest {
  static auto fields() { return std::tie(); }
};

// Says that the reader's server, a member of the group, still followed this term's leader after the
// read began. It counts as that member's acknowledgement of a read barrier.
struct FollowerAck {
  NodeId node;
  StoreId store;
  Term term;
  auto fields(this auto& self) { return std::tie(self.node, self.store, self.term); }
};

struct ReadRequest {
  using Wanted =
      std::variant<ReadRowsRequest, PartialAnswerRequest, FreezeRequest, UnfreezeRequest>;

  metadata::TransactionId reader;
  Wanted wanted;
  bool stale = false;       // any member answers, and nothing is checked
  LogIndex since = {};      // rows unchanged since this index are valid (ReadPoint::since)
  LogIndex confirmed = {};  // if not 0, the index of a read barrier made after the read began
  std::optional<HeldPaths> hold = {};
  std::optional<FollowerAck> witness = {};
  auto fields(this auto& self) {
    return std::tie(self.reader, self.wanted, self.stale, self.since, self.confirmed, self.hold,
                    self.witness);
  }
};

// Whether the rows are unchanged since the read began. When merging, the higher value wins.
enum class ReadState : uint8_t { kSteady, kChanged, kLocked };
constexpr std::pair<ReadState, ReadState> choices(ReadState) {
  return {ReadState::kSteady, ReadState::kLocked};
}

struct ReadReply {
  ReadState state = ReadState::kSteady;
  metadata::SlotRange slots = {};
  LogIndex applied = {};
  uint64_t clock = 0;                  // the clock by which the group expires its trash
  std::optional<Error> obstacle = {};  // the error for the client, if `state` is kLocked
  std::optional<metadata::ReadSet> rows = {};
  std::optional<metadata::PartialAnswer> share = {};
};

std::string encode_read_reply(const ReadReply& reply);
// Returns kCorrupt for malformed bytes, and kUnsupported for an unknown format.
Result<ReadReply> decode_read_reply(std::string_view bytes);

}  // namespace dogfs::nodes
