#include "nodes/metadata/partition/read_calls.h"

#include <algorithm>

#include "core/base/error_coding.h"
#include "core/namespace/store/groups/packing.h"
#include "core/proto/namespace_codec.h"

namespace dogfs::nodes {
namespace {

struct PackedReadReply {
  ReadState state = ReadState::kSteady;
  metadata::SlotRange slots;
  LogIndex applied;
  uint64_t clock = 0;
  std::string obstacle;
  std::optional<metadata::ReadSet> rows;
  metadata::PartialAnswerNotes notes = {};
  std::optional<std::string> answer;
  auto fields(this auto& self) {
    return std::tie(self.state, self.slots, self.applied, self.clock, self.obstacle, self.rows,
                    self.notes, self.answer);
  }
};

}  // namespace

PartialAnswerCaller PartialAnswerCaller::of(const rpc::Peer& peer) {
  const trust::Principal& principal = peer.principal;
  return {.role = static_cast<uint16_t>(principal.role),
          .key = principal.key ? std::string(crypto::view(*principal.key)) : "",
          .node = principal.node,
          .name = principal.name,
          .pinned = principal.pinned,
          .host = peer.address.host};
}

Result<rpc::Peer> PartialAnswerCaller::peer() const {
  if (role > static_cast<uint16_t>(trust::Role::kUnchecked) ||
      (!key.empty() && key.size() != crypto::kKeyBytes))
    return fail(Code::kInvalid, "a read names a caller with an unknown role or a malformed key");
  rpc::Peer out;
  out.address.host = host;
  out.principal = {
      .role = static_cast<trust::Role>(role), .node = node, .name = name, .pinned = pinned};
  if (!key.empty()) std::ranges::copy(key, out.principal.key.emplace().begin());
  return out;
}

std::string encode_read_reply(const ReadReply& reply) {
  PackedReadReply packed{.state = reply.state,
                         .slots = reply.slots,
                         .applied = reply.applied,
                         .clock = reply.clock,
                         .obstacle = reply.obstacle ? reply.obstacle->message : "",
                         .rows = reply.rows};
  if (reply.obstacle) {
    // Send the error in `answer`: no field exists for it, and older readers ignore that one if
    // locked.
    packed.answer = proto::encode_answer(fail(*reply.obstacle));
  } else if (reply.share) {
    packed.notes = reply.share->notes;
    packed.answer = proto::encode_answer(reply.share->answer);
  }
  return metadata::pack(packed);
}

Result<ReadReply> decode_read_reply(std::string_view bytes) {
  TRY(packed, metadata::unpack<PackedReadReply>(bytes));
  ReadReply reply{packed.state, packed.slots, packed.applied,
                  packed.clock, {},           std::move(packed.rows)};
  if (reply.state == ReadState::kLocked)
    reply.obstacle = decode_error(Code::kUnavailable, std::move(packed.obstacle), 0);
  if (!packed.answer) return reply;
  TRY(answer, proto::decode_answer(*packed.answer));
  if (reply.obstacle && !answer)
    reply.obstacle = std::move(answer).error();
  else
    reply.share = {std::move(answer), std::move(packed.notes)};
  return reply;
}

}  // namespace dogfs::nodes
