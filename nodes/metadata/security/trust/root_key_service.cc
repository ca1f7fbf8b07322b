#include "nodes/metadata/security/trust/root_key_service.h"

#include "core/base/limits.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/rules/cluster/preconditions.h"
#include "core/proto/root_key.pb.h"
#include "core/rpc/waits.h"
#include "core/trust/root_keys.h"
#include "nodes/access/user_texts.h"
#include "nodes/metadata/raft/leader_replies.h"
#include "nodes/metadata/security/audit.h"

namespace dogfs::nodes {
namespace {

// A metadata server may set a root key, too: it holds the authority anyway, and is the way back
// when every copy of the root key is lost. The check uses the state, because the caller's key may
// have been revoked since the call arrived.
bool may_bring_root_key(const trust::State& state, const crypto::Key& caller) {
  if (const auto root = state.root_keys.find(caller); root != state.root_keys.end())
    return root->second.role == trust::Role::kAdmin;
  const auto server = state.servers.find(caller);
  return server != state.servers.end() && server->second.role == trust::Role::kMetadata &&
         server->second.standing == trust::KeyStatus::kConfirmed;
}

Error root_key_overtaken() {
  return {Code::kPrecondition, "the root key was replaced meanwhile; see: dogfs admin root-key"};
}

Result<void> bring_root_key(const proto::NextRootKey& next, std::string_view record,
                            trust::State& state) {
  const auto half = [](std::string_view key, trust::Role role, const std::string& endorsement) {
    return trust::ClientKey{crypto::key_from(key).value_or(crypto::Key{}), role,
                            std::string(trust::kRootName), endorsement};
  };
  const std::array keys{
      half(next.admin_key(), trust::Role::kAdmin, next.admin_endorsement()),
      half(next.gateway_key(), trust::Role::kGateway, next.gateway_endorsement())};
  const auto current = trust::RootKeys::of(state).current;
  if (current != keys.back().key && current != crypto::key_from(next.after()))
    return fail(root_key_overtaken());
  // A request that was held up must not bring back a key that was retired since.
  if (auto recorded = trust::RootKeys::parse(record);
      recorded && !state.root_keys.contains(keys.back().key))
    TRY_VOID(trust::RootKeys{.retired = std::move(recorded->retired)}.replace(keys.back().key));
  return trust::add_root_key(state, keys);
}

std::string recorded_root_keys(const metadata::Tables& tables) {
  const auto entry = entry_at(tables, fmt::format("{}/{}/{}", kUsersHome, kRootKind, kRootRecord));
  if (!entry || entry->kind != metadata::EntryKind::kFile) return "";
  return find_label(tables.file(entry->file())->attributes.labels, metadata::LabelKind::kXattr,
                    kRecordLabel)
      .value_or("");
}

}  // namespace

void RootKeyService::register_with(rpc::Server& server) {
  server.handle(rpc::Method::kChangeRootKey,
                audited(env_, [this](rpc::Call call) { return answer(std::move(call)); }));
}

Result<void> RootKeyService::decide(const trust::Principal& caller,
                                    const proto::RootKeyRequest& request,
                                    trust::State& state) const {
  const crypto::Key key = caller.key.value_or(crypto::Key{});
  if (!may_bring_root_key(state, key) || (!request.has_replace() && !state.root_keys.contains(key)))
    return fail(Code::kDenied, "only the root key may do this, not {}", caller.to_string());
  if (group_.state().settings().cluster_version < metadata::kKeyReplacementVersion)
    return fail(Code::kUnsupported, "a new root key needs cluster version {}: dogfs admin upgrade",
                metadata::kKeyReplacementVersion);
  if (request.has_replace())
    return bring_root_key(request.replace(), recorded_root_keys(group_.state().tables()), state);
  if (trust::RootKeys::of(state).current != crypto::key_from(request.retire_all_but()))
    return fail(root_key_overtaken());
  trust::retire_root_keys(state);
  return {};
}

void RootKeyService::listen(const rpc::Peer& peer, const proto::RootKeyRequest& request) {
  const Instant now = env_.now();
  if (std::exchange(term_, group_.term()) != group_.term()) listens_since_ = now;
  std::erase_if(gateways_, [now](const auto& gateway) {
    return now - gateway.second.heard >= waits::kGatewaySilence;
  });
  const auto key = crypto::key_from(request.announce().key());
  const Address address{peer.address.host, static_cast<uint16_t>(request.announce().port())};
  if (key && (gateways_.size() < limits::kAnnouncedGatewaysMax || gateways_.contains(address)))
    gateways_[address] = {.key = *key, .heard = now, .cut_off = request.announce().cut_off()};
}

std::vector<Address> RootKeyService::cut_off_gateways() const {
  std::vector<Address> all;
  for (const auto& [address, announced] : gateways_)
    if (announced.cut_off && env_.now() - announced.heard < waits::kGatewaySilence)
      all.push_back(address);
  return all;
}

// Tells a cut-off gateway to go unready, unless several run and all are cut off: they can still
// list, and serve inline files.
void RootKeyService::advise_on_unreachable_gateways(proto::RootKeyReply& reply) const {
  if (env_.now() - listens_since_ < waits::kGatewaySilence) return;
  reply.set_withdraw(gateways_.size() == 1 || cut_off_gateways().size() < gateways_.size());
}

void RootKeyService::report(bool with_gateways, proto::RootKeyReply& reply) const {
  const trust::State& state = book_.state();
  reply.set_cluster_version(group_.state().settings().cluster_version);
  if (!state.authorities.empty())
    reply.set_authority(std::string(crypto::view(state.fingerprints().front())));
  reply.set_trusted(trust::RootKeys::of(state).text());
  reply.set_recorded(recorded_root_keys(group_.state().tables()));
  if (!with_gateways) return;
  reply.set_heard_all(env_.now() - listens_since_ >= waits::kGatewaySilence);
  for (const auto& [address, announced] : gateways_) {
    proto::GatewayKey& row = *reply.add_gateways();
    row.set_key(std::string(crypto::view(announced.key)));
    row.set_host(address.host);
    row.set_port(address.port);
  }
}

Task<Result<rpc::Reply>> RootKeyService::answer(rpc::Call call) {
  proto::RootKeyRequest request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  if (!group_.leading()) co_return redirection(group_.host().core(), peers_);
  const trust::Principal& caller = call.peer.principal;
  if (request.has_replace() || request.has_retire_all_but()) {
    CO_TRY_VOID(
        co_await book_.change([&](trust::State& next) { return decide(caller, request, next); }));
  } else {
    CO_TRY_VOID(co_await book_.barrier());
  }
  // Only the leader can say for certain that a key does not belong to the cluster.
  proto::RootKeyReply reply;
  const bool needs_root = caller.role == trust::Role::kStranger ||
                          (caller.pinned && caller.role != trust::Role::kMetadata);
  reply.set_refused(needs_root &&
                    !book_.state().root_keys.contains(caller.key.value_or(crypto::Key{})));
  if (!reply.refused()) {
    listen(call.peer, request);
    report(!request.has_announce(), reply);
    if (request.announce().cut_off()) advise_on_unreachable_gateways(reply);
  }
  co_return leader_reply(group_.host().applied(), reply.SerializeAsString());
}

}  // namespace dogfs::nodes
