#pragma once
// RootKeys: which root keys are valid. A replacement makes a new key the current key; the old keys
// stay valid until they are retired. Plain values and pure functions; each change is idempotent.

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/trust/bootstrap_secrets.h"

namespace dogfs::trust {

// The name, in the trust state and the audit log, of a root key that is replaced but not retired.
inline constexpr std::string_view kOldRootName = "root:old";
inline constexpr size_t kOldRootKeysMax = 4;
inline constexpr size_t kRetiredRootKeysMax = 64;  // how many retired keys are remembered

// A root key is known by the public key that gateways derive from it.
crypto::Key root_identity(std::string_view access_key, std::string_view secret);
// The first digits of a root key's identity, for display.
std::string root_label(const crypto::Key& identity);

struct RootKeys {
  std::optional<crypto::Key> current{};  // nothing: the root key is not known
  std::vector<crypto::Key> old{};
  std::vector<crypto::Key> retired{};  // oldest first; not stored in the replicated trust state

  static RootKeys of(const State& state);
  // The current key and the old keys.
  std::vector<crypto::Key> valid() const;
  bool counts(const crypto::Key& key) const;
  // Makes `next` the current root key. kPrecondition: it was retired, or too many old keys exist.
  Result<void> replace(const crypto::Key& next);
  void retire();

  // Serialises the keys, one per line. parse() accepts an empty text, and fails with kCorrupt.
  std::string text() const;
  static Result<RootKeys> parse(std::string_view text);
  bool operator==(const RootKeys&) const = default;
};

// Installs a new root key, given as by root_keys_of(). Fails with kInvalid or kPrecondition.
Result<void> add_root_key(State& state, std::span<const ClientKey> keys);
void retire_root_keys(State& state);

}  // namespace dogfs::trust
