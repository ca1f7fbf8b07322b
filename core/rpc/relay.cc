#include "core/rpc/relay.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "core/base/error_coding.h"
#include "core/base/limits.h"
#include "core/crypto/key.h"
#include "core/proto/rpc.pb.h"
#include "core/rpc/message_codec.h"

namespace dogfs::rpc {
namespace {

Result<Method> relayed_method(uint32_t number) {
  if (number > UINT16_MAX || !may_be_relayed(static_cast<Method>(number)))
    return fail(Code::kInvalid, "request {} cannot be relayed; send it directly", number);
  return static_cast<Method>(number);
}

}  // namespace

Buffer encode_relay_order(const RelayOrder& order) {
  proto::RelayOrder wire;
  wire.set_method(static_cast<uint32_t>(order.method));
  wire.set_target(order.target.to_string());
  return serialize(wire);
}

Result<RelayOrder> decode_relay_order(const Buffer& bytes) {
  proto::RelayOrder wire;
  TRY_VOID(parse(bytes, wire));
  TRY(method, relayed_method(wire.method()));
  TRY(target, Address::parse(wire.target()));
  return RelayOrder{.method = method, .target = std::move(target)};
}

Buffer encode_voucher(const RelayedIdentity& voucher) {
  const Peer& peer = voucher.peer;
  proto::Voucher wire;
  wire.set_method(static_cast<uint32_t>(voucher.method));
  wire.set_hello(std::string(encode_hello(peer.identity, peer.window, voucher.greeting).text()));
  wire.set_host(peer.address.host);
  wire.set_port(peer.address.port);
  if (voucher.proof) {
    wire.set_key(std::string(crypto::view(voucher.proof->key)));
    for (const std::string& certificate : voucher.proof->chain) wire.add_chain(certificate);
  }
  return serialize(wire);
}

Result<RelayedIdentity> decode_voucher(const Buffer& bytes) {
  proto::Voucher wire;
  TRY_VOID(parse(bytes, wire));
  TRY(method, relayed_method(wire.method()));
  Greeting greeting;
  auto peer = decode_hello(Buffer::copy(wire.hello()), &greeting);
  if (!peer) return fail(Code::kInvalid, "the relayed caller: {}", peer.error().to_string());
  if (wire.port() > UINT16_MAX || (!wire.key().empty() && wire.key().size() != crypto::kKeyBytes))
    return fail(Code::kInvalid, "the relayed caller has the port {} and a key of {} bytes",
                wire.port(), wire.key().size());
  peer->address = {.host = wire.host(), .port = static_cast<uint16_t>(wire.port())};
  RelayedIdentity voucher{
      .method = method, .peer = *std::move(peer), .greeting = std::move(greeting)};
  if (wire.key().empty()) return voucher;
  voucher.proof = TlsProof{.chain = {wire.chain().begin(), wire.chain().end()}};
  std::ranges::copy(wire.key(), voucher.proof->key.begin());
  return voucher;
}

Reply wrap_outcome(Result<Reply> outcome) {
  if (outcome) return {.message = std::move(outcome->message), .bulk = {}};
  proto::RelayedError wire;
  wire.set_code(static_cast<uint32_t>(outcome.error().code));
  wire.set_reason(encode_reason(outcome.error()));
  wire.set_text(outcome.error().message.substr(0, limits::kErrorTextBytesMax));
  return {.message = {}, .bulk = serialize(wire)};
}

Result<Result<Reply>> unwrap_outcome(Result<Reply> relayed) {
  using UnwrappedMessage = Result<Result<Reply>>;
  if (!relayed) {
    Error error = std::move(relayed).error();
    if (!error.is(Code::kUnknown) && !error.is(Code::kTooLarge)) error.code = Code::kUnavailable;
    return fail(std::move(error));
  }
  if (relayed->bulk.empty()) return UnwrappedMessage(std::in_place, *std::move(relayed));
  proto::RelayedError wire;
  if (!parse(relayed->bulk, wire) || wire.code() == 0 ||
      wire.code() > static_cast<uint32_t>(Code::kUnsupported))
    return fail(Code::kUnknown, "the answer to a relayed request cannot be read");
  return UnwrappedMessage(std::in_place, fail(decode_error(static_cast<Code>(wire.code()),
                                                           wire.text(), wire.reason())));
}

}  // namespace dogfs::rpc
