#pragma once
// What a JointReader asks of a group's ReadServer, and the answer. Plain values. A request
// changes no row, so it may be sent again.

#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <variant>
#include <vector>

#include "core/namespace/partition/read_set.h"
#include "core/namespace/partition/shares.h"
#include "core/rpc/types.h"
#include "nodes/metadata/state/write_holds.h"

namespace dogfs::nodes {

// Who has asked the query. Each group authorises its own share.
struct ShareCaller {
  uint16_t role = 0;
  std::string key;  // empty: none was shown
  NodeId node;
  std::string name;
  bool pinned = false;
  std::string host;

  static ShareCaller of(const rpc::Peer& peer);
  // kInvalid if the role or the key cannot be.
  Result<rpc::Peer> peer() const;
  auto fields(this auto& self) {
    return std::tie(self.role, self.key, self.node, self.name, self.pinned, self.host);
  }
};

struct RowsWanted {
  std::vector<metadata::Want> wants = {};
  metadata::Reach reach = {};
  auto fields(this auto& self) { return std::tie(self.wants, self.reach); }
};
struct ShareWanted {
  std::string question;  // encoded
  ShareCaller caller;
  metadata::Portion portion;
  auto fields(this auto& self) { return std::tie(self.question, self.caller, self.portion); }
};
// The group keeps its whole state for this export.
struct FreezeWanted {
  uint64_t export_id = 0;
  uint64_t replaces = 0;  // the id of the attempt before
  auto fields(this auto& self) { return std::tie(self.export_id, self.replaces); }
};
// The reader's hold ends.
struct ReleaseWanted {
  static auto fields() { return std::tie(); }
};

// The reader's own server is a member of the group, and followed the leader of this term after the
// read's moment. That is what a read barrier would ask it.
struct Witness {
  NodeId node;
  StoreId store;
  Term term;
  auto fields(this auto& self) { return std::tie(self.node, self.store, self.term); }
};

struct ReadRequest {
  using Wanted = std::variant<RowsWanted, ShareWanted, FreezeWanted, ReleaseWanted>;

  metadata::TransactionId reader;
  Wanted wanted;
  bool stale = false;       // any member answers, and nothing is checked
  LogIndex since = {};      // as Moment::since
  LogIndex confirmed = {};  // not 0: a read barrier after that moment has reached this index
  std::optional<HeldPaths> hold = {};
  std::optional<Witness> witness = {};
  auto fields(this auto& self) {
    return std::tie(self.reader, self.wanted, self.stale, self.since, self.confirmed, self.hold,
                    self.witness);
  }
};

// Whether the rows are as they were at the read's moment. A later value outweighs an earlier.
enum class ReadState : uint8_t { kSteady, kChanged, kLocked };
constexpr std::pair<ReadState, ReadState> choices(ReadState) {
  return {ReadState::kSteady, ReadState::kLocked};
}

struct ReadReply {
  ReadState state = ReadState::kSteady;
  metadata::SlotRange slots = {};
  LogIndex applied = {};
  uint64_t clock = 0;                  // of the trash
  std::optional<Error> obstacle = {};  // of kLocked
  std::optional<metadata::ReadSet> rows = {};
  std::optional<metadata::Share> share = {};
};

std::string encode_read_reply(const ReadReply& reply);
// kCorrupt, kUnsupported.
Result<ReadReply> decode_read_reply(std::string_view bytes);

}  // namespace dogfs::nodes
