#include "nodes/metadata/raft/leader_replies.h"

#include <cstring>

#include <google/protobuf/io/coded_stream.h>

#include "core/base/thread_work.h"
#include "core/proto/metadata.pb.h"

namespace dogfs::nodes {

rpc::Reply leader_reply(LogIndex index, std::string_view body) {
  proto::MetadataReply head;
  head.set_index(index.value);
  return leader_reply(head, body);
}

// The body is written behind the other fields, straight into the bytes that are sent.
rpc::Reply leader_reply(const proto::MetadataReply& head, std::string_view body) {
  using Out = google::protobuf::io::CodedOutputStream;
  constexpr uint32_t kWithLength = 2;  // protobuf's wire type
  constexpr uint32_t kBodyTag = proto::MetadataReply::kBodyFieldNumber << 3 | kWithLength;
  const size_t size = head.ByteSizeLong() + Out::VarintSize32(kBodyTag) +
                      Out::VarintSize64(body.size()) + body.size();
  thread_work.copied_bytes += body.size();
  const auto write = [&](uint8_t* to) {
    to = Out::WriteTagToArray(kBodyTag, head.SerializeWithCachedSizesToArray(to));
    to = Out::WriteVarint64ToArray(body.size(), to);
    if (!body.empty()) std::memcpy(to, body.data(), body.size());
  };
  return {Buffer::written(size, write), {}};
}

rpc::Reply with_incarnation(rpc::Reply redirect, Incarnation incarnation) {
  proto::MetadataReply hint;
  hint.set_incarnation(incarnation.value);
  redirect.message = Buffer::take(hint.SerializeAsString().append(redirect.message.text()));
  return redirect;
}

rpc::Reply redirection(const raft::Core& core, const RaftPeers& peers) {
  // A removed server hears of no leader, but it may be the only server that its caller knows.
  const auto& group = core.configuration();
  if (!core.leader().node && !group.voters.empty() && !group.contains(core.self()))
    return redirection(group.voters.back().node, peers);
  return redirection(core.leader().node, peers);
}

rpc::Reply redirection(NodeId leader, const RaftPeers& peers) {
  proto::MetadataReply reply;
  reply.mutable_redirect()->set_leader(leader.value);
  const Address address = peers.address(leader);
  if (!address.host.empty()) reply.mutable_redirect()->set_address(address.to_string());
  return {rpc::serialize(reply), {}};
}

}  // namespace dogfs::nodes
