#pragma once
// The parts that the encodings of states, bootstrap secrets and a server's file share. Readers
// follow Decoder: after a short field it is not ok(), and the caller checks that once.

#include <optional>
#include <string>
#include <vector>

#include "core/base/coding.h"
#include "core/trust/client_key.h"

namespace dogfs::trust {

inline crypto::Key read_key(Decoder& in) {
  return crypto::key_from(in.raw(crypto::kKeyBytes)).value_or(crypto::Key{});
}

inline void write_optional(Encoder& out, const std::optional<crypto::Key>& key) {
  out.text(key ? crypto::view(*key) : "");
}
inline std::optional<crypto::Key> read_optional(Decoder& in) { return crypto::key_from(in.text()); }

inline void write_texts(Encoder& out, const std::vector<std::string>& texts) {
  out.u32(static_cast<uint32_t>(texts.size()));
  for (const std::string& text : texts) out.text(text);
}
inline std::vector<std::string> read_texts(Decoder& in) {
  std::vector<std::string> texts;
  for (uint32_t left = in.u32(); left > 0 && in.ok(); --left) texts.emplace_back(in.text());
  return texts;
}

inline void write_root_key(Encoder& out, const ClientKey& root) {
  out.raw(crypto::view(root.key)).u8(static_cast<uint8_t>(root.role));
  out.text(root.name).text(root.endorsement);
}
// Returns nothing unless the key has the role of an admin or a gateway.
inline std::optional<ClientKey> read_root_key(Decoder& in) {
  ClientKey root{.key = read_key(in),
                 .role = static_cast<Role>(in.u8()),
                 .name = std::string(in.text()),
                 .endorsement = std::string(in.text())};
  if (root.role != Role::kAdmin && root.role != Role::kGateway) return std::nullopt;
  return root;
}

}  // namespace dogfs::trust
