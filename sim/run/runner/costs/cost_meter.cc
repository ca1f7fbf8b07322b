#include "sim/run/runner/costs/cost_meter.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/namespace/partition/steps.h"
#include "core/namespace/store/groups/packing.h"
#include "core/proto/metadata.pb.h"
#include "core/proto/namespace_codec.h"
#include "core/proto/raft_codec.h"
#include "core/rpc/frame.h"
#include "core/rpc/method.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

// Leaders propose clock entries on a timer, whatever clients do.
bool advances_the_clock(const raft::Entry& entry) {
  if (entry.kind != raft::EntryKind::kNormal) return false;
  const auto command = proto::decode_command(entry.payload.text());
  return command && std::holds_alternative<metadata::AdvanceTrash>(command->operation);
}

// Clients ask for the member list on a timer, and no operation waits for the answer.
bool asks_for_members(const rpc::FrameHeader& header, std::string_view body) {
  proto::FindLeaderRequest request;
  return header.method == std::to_underlying(rpc::Method::kFindLeader) &&
         request.ParseFromString(std::string(body.substr(0, header.message_bytes))) &&
         request.members_digest() != 0;
}

}  // namespace

void CostMeter::attach(Cluster& cluster, RaftWatch& watch) {
  for (const Host* host : cluster.metadata()) metadata_hosts_.insert(host->id());
  for (const Host* host : cluster.chunk()) chunk_hosts_.insert(host->id());
  cluster.world().fabric().on_send(
      this, [this](const Transmission& transmission) { sent(transmission); });
  watch.on_commit([this](GroupId, const raft::Entry& entry) { committed(entry); });
}

void CostMeter::sent(const Transmission& transmission) {
  if (chunk_hosts_.contains(transmission.to_host) !=
          chunk_hosts_.contains(transmission.from_host) &&
      !metadata_hosts_.contains(transmission.to_host) &&
      !metadata_hosts_.contains(transmission.from_host))
    counts_.chunk_bytes += transmission.bytes.size();
  if (!metadata_hosts_.contains(transmission.to_host)) return;
  if (chunk_hosts_.contains(transmission.from_host)) return;
  uint64_t& calls =
      metadata_hosts_.contains(transmission.from_host) ? counts_.messages : counts_.trips;
  for (std::string_view rest = transmission.bytes; rest.size() >= rpc::kHeaderBytes;) {
    const auto header = rpc::decode_header(as_bytes(rest));
    if (!header) return;
    rest.remove_prefix(rpc::kHeaderBytes);
    const bool one_way = header->type == rpc::FrameType::kOneWay;
    if (one_way && header->method == std::to_underlying(rpc::Method::kRaftMessages))
      count_raft(transmission, rest.substr(0, header->message_bytes));
    else if (one_way ||
             (header->type == rpc::FrameType::kRequest && !asks_for_members(*header, rest)))
      ++calls;
    rest.remove_prefix(std::min(rest.size(), size_t{header->message_bytes} + header->bulk_bytes));
  }
}

void CostMeter::count_raft(const Transmission& transmission, std::string_view frame) {
  const auto messages = proto::decode_raft_frame(Buffer::copy(frame));
  if (!messages) {  // a frame that is sent in pieces is no heartbeat
    ++counts_.messages;
    return;
  }
  for (const raft::Message& message : *messages) {
    const auto* append = std::get_if<raft::AppendRequest>(&message.body);
    if (append == nullptr) continue;
    raft::ReadRound& round =
        read_rounds_[{transmission.from_host, transmission.to_host, message.envelope.group}];
    const bool confirms = std::exchange(round, append->read_round) != append->read_round;
    if (confirms || !std::ranges::all_of(append->entries, advances_the_clock)) ++counts_.messages;
  }
}

void CostMeter::committed(const raft::Entry& entry) {
  if (entry.kind != raft::EntryKind::kNormal || advances_the_clock(entry)) return;
  ++counts_.entries;
  const auto command = proto::decode_command(entry.payload.text());
  const auto* operation = command ? std::get_if<metadata::StepGroup>(&command->operation) : nullptr;
  if (operation == nullptr) return;
  const auto step = metadata::unpack<metadata::GroupStep>(operation->step);
  if (const auto* lock = step ? std::get_if<metadata::LockRows>(&*step) : nullptr)
    transactions_.insert(lock->transaction);
  counts_.transactions = transactions_.size();
}

}  // namespace dogfs::sim
