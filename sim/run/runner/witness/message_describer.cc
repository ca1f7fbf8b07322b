#include "sim/run/runner/witness/message_describer.h"

#include <algorithm>

#include "core/base/words.h"
#include "core/proto/raft_codec.h"
#include "core/rpc/method.h"
#include "sim/world/fabric.h"

namespace dogfs::sim {
namespace {

std::string describe_raft_message(const raft::VoteRequest& request) {
  return fmt::format("asks for a {}; its log ends at {}", request.pre_vote ? "pre-vote" : "vote",
                     request.last.index);
}

std::string describe_raft_message(const raft::VoteReply& reply) {
  return fmt::format("{} its {}", reply.granted ? "grants" : "refuses",
                     reply.pre_vote ? "pre-vote" : "vote");
}

std::string describe_raft_message(const raft::AppendRequest& request) {
  if (request.entries.empty()) return fmt::format("heartbeat, committed up to {}", request.commit);
  return fmt::format("appends {} up to {}", counted(request.entries.size(), "entry", "entries"),
                     request.entries.back().index);
}

std::string describe_raft_message(const raft::AppendReply& reply) {
  return fmt::format("{}holds the log up to {}", reply.rejection ? "refuses entries; " : "",
                     reply.match);
}

std::string describe_raft_message(const raft::TimeoutNow&) { return "hands over leadership"; }

void add_raft_texts(std::string_view frame, std::vector<std::string>& texts) {
  const auto messages = proto::decode_raft_frame(Buffer::copy(frame));
  if (!messages) return texts.push_back("Raft messages");
  for (const raft::Message& message : *messages) {
    const raft::Envelope& envelope = message.envelope;
    texts.push_back(fmt::format(
        "{}term {}: {}",
        envelope.group == kRootGroup ? "" : fmt::format("group {}, ", envelope.group),
        envelope.term,
        std::visit([](const auto& body) { return describe_raft_message(body); }, message.body)));
  }
}

}  // namespace

std::vector<std::string> MessageDescriber::describe(const Transmission& transmission) {
  constexpr size_t kHttpLineMax = 200;
  std::vector<std::string> texts;
  std::string_view rest = transmission.bytes;
  while (rest.size() >= rpc::kHeaderBytes) {
    const auto header = rpc::decode_header(as_bytes(rest));
    if (!header) break;
    rest.remove_prefix(rpc::kHeaderBytes);
    describe_frame(transmission, *header, rest.substr(0, header->message_bytes), texts);
    rest.remove_prefix(std::min(rest.size(), size_t{header->message_bytes} + header->bulk_bytes));
  }
  const std::string_view start = rest.substr(0, kHttpLineMax);
  if (const auto line = start.substr(0, start.find('\r')); line.contains("HTTP/1.1"))
    texts.emplace_back(line);
  return texts;
}

void MessageDescriber::describe_frame(const Transmission& transmission,
                                      const rpc::FrameHeader& header, std::string_view body,
                                      std::vector<std::string>& texts) {
  using rpc::FrameType;
  const auto method = static_cast<rpc::Method>(header.method);
  const std::string bulk = header.bulk_bytes > 0 ? ", " + size_in_words(header.bulk_bytes) : "";
  if (header.type == FrameType::kOneWay && method == rpc::Method::kRaftMessages) {
    add_raft_texts(body, texts);
  } else if (header.type == FrameType::kRequest || header.type == FrameType::kOneWay) {
    if (header.type == FrameType::kRequest)
      methods_[{transmission.from_host, transmission.to_host, header.call}] =
          rpc::method_name(method);
    texts.push_back(std::string(rpc::method_name(method)) + bulk);
  } else if (header.type == FrameType::kResponse) {
    const auto call = methods_.extract({transmission.to_host, transmission.from_host, header.call});
    texts.push_back(fmt::format("reply to {}: {}{}", call ? call.mapped() : "a call",
                                header.code == 0 ? "ok" : code_name(static_cast<Code>(header.code)),
                                bulk));
  } else if (header.type == FrameType::kHello || header.type == FrameType::kGoodbye) {
    texts.emplace_back(rpc::frame_type_name(header.type));
  }
}

}  // namespace dogfs::sim
