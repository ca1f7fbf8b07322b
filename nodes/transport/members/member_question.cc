#include "nodes/transport/members/member_question.h"

#include <string>
#include <string_view>
#include <utility>

#include "core/base/digest.h"
#include "core/proto/metadata.pb.h"
#include "core/rpc/message_codec.h"

namespace dogfs::nodes {

uint64_t digest_of_members(const std::vector<Address>& members) {
  Digest digest;
  for (const Address& member : members)
    digest.add(std::string_view(member.host)).add(uint64_t{member.port});
  return digest.value() | 1;
}

Buffer member_question(const KnownMembers& known) {
  proto::FindLeaderRequest request;
  request.set_of_group(true);
  request.set_group(kRootGroup.value);
  request.set_members_digest(digest_of_members(known.learned()));
  return rpc::serialize(request);
}

// In a secure cluster the connection has checked that the server is a metadata server.
std::optional<Address> take_member_answer(const rpc::Client& rpc, const Address& server,
                                          const Buffer& answer, KnownMembers& known) {
  const ClusterId cluster = rpc.identity().cluster;
  const auto peer = rpc.peer(server);
  proto::FindLeaderReply reply;
  if (!cluster || !peer || peer->identity.cluster != cluster || !rpc::parse(answer, reply))
    return std::nullopt;
  std::vector<Address> members;
  for (const std::string& text : reply.members())
    if (auto member = Address::parse(text)) members.push_back(*std::move(member));
  // A follower may lag, so its list never replaces another list.
  if (reply.leads() || known.learned().empty()) known.learn(cluster, std::move(members), server);
  if (reply.leads()) return server;
  auto leader = Address::parse(reply.leader());
  return leader ? std::optional(*std::move(leader)) : std::nullopt;
}

}  // namespace dogfs::nodes
