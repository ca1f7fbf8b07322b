#pragma once
// RootKeys: which root keys count. A replacement makes a new key the current key; the old keys
// count beside it until they are retired. Plain values and pure functions; each change does nothing
// new when it is repeated.

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/trust/foundation.h"

namespace dogfs::trust {

// In the state of trust and in the audit log, for a root key that awaits its retirement.
inline constexpr std::string_view kOldRootName = "root:old";
inline constexpr size_t kOldRootKeysMax = 4;
inline constexpr size_t kRetiredRootKeysMax = 64;  // that are remembered

// A root key is known by the public key that gateways derive from it.
crypto::Key root_identity(std::string_view access_key, std::string_view secret);
// Its first digits, for people.
std::string root_label(const crypto::Key& identity);

struct RootKeys {
  std::optional<crypto::Key> current{};  // nothing: the root key is not known
  std::vector<crypto::Key> old{};
  std::vector<crypto::Key> retired{};  // the latest last; the state of trust does not keep them

  static RootKeys of(const State& state);
  // The current key and the old keys.
  std::vector<crypto::Key> valid() const;
  bool counts(const crypto::Key& key) const;
  // kPrecondition: the key was retired, or there are too many old keys.
  Result<void> replace(const crypto::Key& next);
  void retire();

  // A line for each key. An empty text has no keys. kCorrupt.
  std::string text() const;
  static Result<RootKeys> parse(std::string_view text);
  bool operator==(const RootKeys&) const = default;
};

// `keys`: as root_keys_of() gives them. kInvalid, and the errors of RootKeys::replace.
Result<void> add_root_key(State& state, std::span<const ClientKey> keys);
void retire_root_keys(State& state);

}  // namespace dogfs::trust
