#include "nodes/health/quorum.h"

#include <algorithm>

#include "core/env/nursery.h"
#include "core/proto/admin_messages.h"
#include "core/rpc/message_codec.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kMemberLimit = waits::kAnswer;

Task<Result<proto::MetadataStatusReply>> ask_member(GroupAdmin& admin, Address address) {
  CO_TRY(answer, co_await admin.ways().read({.to = address,
                                             .method = rpc::Method::kMetadataStatus,
                                             .message = {},
                                             .limit = kMemberLimit}));
  proto::MetadataStatusReply reply;
  CO_TRY_VOID(rpc::parse(answer.message, reply));
  co_return reply;
}

Task<> find_role(GroupAdmin& admin, Quorum::Member& member) {
  const auto address = Address::parse(member.address);
  if (!address) co_return;
  if (const auto reply = co_await ask_member(admin, *address)) member.role = reply->role;
}

}  // namespace

size_t Quorum::voters() const {
  return static_cast<size_t>(std::ranges::count(members, true, &Member::voter));
}

size_t Quorum::answering() const {
  return static_cast<size_t>(std::ranges::count_if(
      members, [](const Member& member) { return member.voter && !member.role.empty(); }));
}

Task<Quorum> probe_quorum(Env& env, Client& client, GroupAdmin& admin) {
  const std::vector<MetadataServer> servers = co_await client.metadata_status();
  Quorum quorum;
  for (const MetadataServer& server : servers) {
    if (!server.status || !quorum.members.empty()) continue;
    const auto reply = co_await ask_member(admin, server.address);
    if (!reply) continue;
    for (const auto& row : reply->members)
      quorum.members.push_back({.name = row.name, .address = row.address, .voter = row.voter});
  }
  if (quorum.members.empty()) {
    for (const MetadataServer& server : servers)
      quorum.members.push_back({.name = "",
                                .address = server.address.to_string(),
                                .role = server.status ? server.status->role : ""});
    co_return quorum;
  }
  co_await nursery(env, [&](Nursery& children) {
    for (Quorum::Member& member : quorum.members) children.spawn(find_role(admin, member));
    return children.join();
  });
  co_return quorum;
}

}  // namespace dogfs::nodes
