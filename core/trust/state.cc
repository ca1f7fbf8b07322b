#include "core/trust/state.h"

#include <algorithm>

#include "core/base/sha256.h"
#include "core/trust/key_coding.h"

namespace dogfs::trust {
namespace {

// The kind of each stored record of the trust state: the first byte of its name.
constexpr char kAuthorityRow = 'a';
constexpr char kModeRow = 'm';
constexpr char kRootRow = 'r';
constexpr char kServerRow = 's';
constexpr char kTokenRow = 't';

std::string row_name(char kind, const crypto::Key& key) {
  return kind + std::string(crypto::view(key));
}

std::string encoded(const ServerKey& server) {
  Encoder out;
  out.u8(static_cast<uint8_t>(server.role)).id(server.node).text(server.name);
  out.u32(server.authority).u8(static_cast<uint8_t>(server.standing));
  out.u8(server.renew ? 1 : 0).u8(server.by_token ? 1 : 0);
  return std::move(out).take();
}

std::string encoded(const Token& token) {
  Encoder out;
  out.u8(static_cast<uint8_t>(token.role)).i64(token.expires.nanoseconds);
  write_optional(out.i64(token.lifetime.count()), token.used_by);
  return std::move(out).take();
}

bool is_server(Role role) { return role == Role::kMetadata || role == Role::kChunk; }

bool read_server(State& state, const crypto::Key& key, Decoder& in) {
  const ServerKey& server = state.servers[key] = {.role = static_cast<Role>(in.u8()),
                                                  .node = in.id<NodeId>(),
                                                  .name = std::string(in.text()),
                                                  .authority = in.u32(),
                                                  .standing = static_cast<KeyStatus>(in.u8()),
                                                  .renew = in.u8() != 0,
                                                  .by_token = in.u8() != 0};
  return is_server(server.role) && server.authority < state.authorities.size() &&
         server.standing >= KeyStatus::kIssued && server.standing <= KeyStatus::kRevoked;
}

// Rows come in the order of their names, so the authorities are there before their servers.
bool read_row(State& state, std::string_view name, Decoder& in) {
  const auto key = crypto::key_from(name.substr(1));
  switch (name.front()) {
    case kAuthorityRow:
      state.authorities.push_back({.key = read_key(in),
                                   .certificate = std::string(in.text()),
                                   .wrapped_seed = std::string(in.text()),
                                   .retired = in.u8() != 0});
      return true;
    case kModeRow:
      state.mode = static_cast<Mode>(in.u8());
      state.capability_epoch = in.u64();
      return state.mode <= Mode::kRequire;
    case kRootRow: {
      const auto root = read_root_key(in);
      if (root) state.root_keys[root->key] = *root;
      return root.has_value();
    }
    case kServerRow: return key && read_server(state, *key, in);
    case kTokenRow:
      if (!key) return false;
      state.tokens[*key] = {.role = static_cast<Role>(in.u8()),
                            .expires = WallTime{in.i64()},
                            .lifetime = Duration(in.i64()),
                            .used_by = read_optional(in)};
      return is_server(state.tokens[*key].role);
    default: return false;
  }
}

}  // namespace

std::vector<Fingerprint> State::fingerprints() const {
  std::vector<Fingerprint> all;
  for (const Authority& authority : authorities)
    if (!authority.retired) all.push_back(fingerprint_of(authority.key));
  return all;
}

std::vector<std::string> State::chain_of(uint32_t authority) const {
  std::vector<std::string> chain;
  for (size_t i = authority + 1; i-- > 0;) chain.push_back(authorities.at(i).certificate);
  return chain;
}

const std::pair<const crypto::Key, ServerKey>* State::key_of(NodeId node) const {
  const auto found = std::ranges::find_if(servers, [node](const auto& server) {
    return server.second.node == node && server.second.standing == KeyStatus::kConfirmed;
  });
  return found == servers.end() ? nullptr : &*found;
}

State State::for_chunk_servers() const {
  State state = *this;
  state.tokens.clear();
  for (Authority& authority : state.authorities) authority.wrapped_seed.clear();
  return state;
}

Rows State::rows() const {
  Rows rows;
  if (authorities.empty()) return rows;
  rows[{kModeRow}] = Encoder().u8(static_cast<uint8_t>(mode)).u64(capability_epoch).bytes();
  for (size_t i = 0; i < authorities.size(); ++i) {
    const Authority& authority = authorities[i];
    Encoder out;
    out.raw(crypto::view(authority.key)).text(authority.certificate).text(authority.wrapped_seed);
    rows[fmt::format("{}{:04}", kAuthorityRow, i)] = out.u8(authority.retired ? 1 : 0).bytes();
  }
  for (const auto& [key, root] : root_keys) {
    Encoder out;
    write_root_key(out, root);
    rows[row_name(kRootRow, key)] = out.bytes();
  }
  for (const auto& [key, server] : servers) rows[row_name(kServerRow, key)] = encoded(server);
  for (const auto& [digest, token] : tokens) rows[row_name(kTokenRow, digest)] = encoded(token);
  return rows;
}

Result<State> State::from_rows(uint64_t version, const Rows& rows) {
  State state;
  state.version = version;
  for (const auto& [name, value] : rows) {
    Decoder in(value);
    if (name.empty() || !read_row(state, name, in) || !in.at_end())
      return fail(Code::kCorrupt,
                  "a row of the state of trust is damaged, or was written by a later build");
  }
  if (!rows.empty() && (state.authorities.empty() || state.authorities.back().retired))
    return fail(Code::kCorrupt, "the state of trust has no authority");
  return state;
}

std::string State::encode() const {
  Encoder out;
  out.u64(version);
  for (const auto& [name, value] : rows()) out.text(name).text(value);
  return std::move(out).take();
}

Result<State> State::decode(std::string_view bytes) {
  Decoder in(bytes);
  const uint64_t version = in.u64();
  Rows rows;
  while (in.ok() && !in.at_end()) {
    const std::string name(in.text());
    rows[name] = in.text();
  }
  if (!in.ok()) return fail(Code::kCorrupt, "the state of trust is cut short");
  return from_rows(version, rows);
}

uint64_t State::stamp() const {
  if (authorities.empty()) return 0;
  State seen = for_chunk_servers();
  seen.version = 0;
  return Decoder(Sha256::of(seen.encode()).view()).u64() | 1U;
}

}  // namespace dogfs::trust
