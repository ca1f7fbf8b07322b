#include "nodes/gateway/auth/root_key/root_key_calls.h"

#include "core/proto/root_key.pb.h"
#include "core/rpc/client.h"

namespace dogfs::nodes {

Task<Result<RootKeyReport>> RootKeyCalls::ask(proto::RootKeyRequest request) {
  CO_TRY(answer, co_await calls_.ask(rpc::Method::kChangeRootKey, rpc::serialize(request), limit_));
  proto::RootKeyReply reply;
  CO_TRY_VOID(rpc::parse(answer.body, reply));
  CO_TRY(trusted, trust::RootKeys::parse(reply.trusted()));
  // A damaged record must not stand in the way of the replacement that writes it anew.
  RootKeyReport report{
      .cluster = rpc_.identity().cluster,
      .refused = reply.refused(),
      .cluster_version = reply.cluster_version(),
      .authority = crypto::key_from(reply.authority()),
      .trusted = std::move(trusted),
      .recorded = trust::RootKeys::parse(reply.recorded()).value_or(trust::RootKeys{}),
      .heard_all = reply.heard_all()};
  if (reply.has_withdraw()) report.withdraw = reply.withdraw();
  for (const proto::GatewayKey& row : reply.gateways())
    if (const auto key = crypto::key_from(row.key()))
      report.gateways[{row.host(), static_cast<uint16_t>(row.port())}] = *key;
  co_return report;
}

Task<Result<RootKeyReport>> RootKeyCalls::report() {
  CO_TRY(told, co_await ask({}));
  if (!told.refused) co_return told;
  co_return fail(
      Code::kDenied,
      "the cluster does not know this key; log in with its root key: dogfs login --root-key FILE");
}

Task<Result<RootKeyReport>> RootKeyCalls::announce(crypto::Key key, uint16_t port, bool cut_off) {
  proto::RootKeyRequest request;
  request.mutable_announce()->set_key(std::string(crypto::view(key)));
  request.mutable_announce()->set_port(port);
  request.mutable_announce()->set_cut_off(cut_off);
  return ask(std::move(request));
}

Task<Result<void>> RootKeyCalls::replace(RootKeyReport seen, std::string access_key,
                                         std::string secret) {
  if (!seen.authority) co_return Result<void>();
  CO_TRY(keys, trust::root_keys_of(access_key, secret, *seen.authority));
  proto::RootKeyRequest request;
  proto::NextRootKey& next = *request.mutable_replace();
  if (seen.trusted.current) next.set_after(std::string(crypto::view(*seen.trusted.current)));
  next.set_admin_key(std::string(crypto::view(keys.front().key)));
  next.set_admin_endorsement(keys.front().endorsement);
  next.set_gateway_key(std::string(crypto::view(keys.back().key)));
  next.set_gateway_endorsement(keys.back().endorsement);
  CO_TRY_VOID(co_await ask(std::move(request)));
  co_return Result<void>();
}

Task<Result<void>> RootKeyCalls::retire_all_but(crypto::Key current) {
  proto::RootKeyRequest request;
  request.set_retire_all_but(std::string(crypto::view(current)));
  CO_TRY_VOID(co_await ask(std::move(request)));
  co_return Result<void>();
}

}  // namespace dogfs::nodes
