#include "nodes/capability/receipt.h"

#include "core/base/coding.h"
#include "core/base/sha256.h"

namespace dogfs::capability {
namespace {

crypto::Key receipt_tag(const Receipt& receipt, const crypto::Mac& key) {
  Encoder message;
  message.text("dogfs receipt").id(receipt.block);
  message.u64(receipt.range.offset);
  message.u64(receipt.range.length);
  message.raw(crypto::view(receipt.client));
  return key.of(message.bytes());
}

}  // namespace

std::string sign(const Receipt& receipt, NodeId primary, std::span<const crypto::Mac> keys) {
  Encoder out;
  out.id(primary);
  for (const crypto::Mac& key : keys) out.raw(crypto::view(receipt_tag(receipt, key)));
  return std::move(out).take();
}

std::optional<NodeId> signer_of(std::string_view bytes) {
  Decoder in(bytes);
  const auto node = in.id<NodeId>();
  if (!in.ok() || in.at_end() || in.remaining() % crypto::kKeyBytes != 0) return std::nullopt;
  return node;
}

bool verify_receipt(std::string_view bytes, const Receipt& receipt, const crypto::Mac& key) {
  const crypto::Key expected = receipt_tag(receipt, key);
  Decoder in(bytes);
  in.id<NodeId>();
  while (in.ok() && in.remaining() >= crypto::kKeyBytes)
    if (crypto::same(in.raw(crypto::kKeyBytes), crypto::view(expected))) return true;
  return false;
}

uint64_t writer_of(const crypto::Key& client, uint64_t writer) {
  const Sha256Digest hash = Sha256::of(Encoder().raw(crypto::view(client)).u64(writer).bytes());
  return Decoder(hash.view()).u64();
}

}  // namespace dogfs::capability
