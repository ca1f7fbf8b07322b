#pragma once
// The oracles of identities: nobody acts without the right, and nobody with the right is locked
// out. They judge trials, which are requests whose right is known beforehand.
//
// A server learns of a change of trust some time after the leader. So a request counts as forbidden
// only at a server that the leader had reported to hold a state that forbids it. From then on the
// server must refuse, also after a restart, until it loses its disk.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "sim/check/floors.h"
#include "sim/check/history.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

enum class Reaction : uint8_t { kServed, kDenied, kOther };

struct Trial {
  std::string kind{};  // names its figures: "revoked_key" is counted as "denied.revoked_key"
  std::string act{};   // for people: "shard_stat"
  // The host that decides. Empty: whichever metadata server leads, or the client itself.
  std::string server{};
  // The version of the state of trust that ended the right. 0: the first that requires proofs.
  uint64_t since = 0;
  bool entitled = false;
  Instant began{};
  Instant ended{};
  Reaction reaction = Reaction::kOther;
  std::string said{};  // the error
};

// Which versions of the state of trust the servers were reported to hold. Times must not decrease.
class Confirmations {
 public:
  void confirm(const std::string& server, uint64_t version, Instant now);
  // The server starts without the disk that held its state.
  void forget(const std::string& server, Instant now);
  // The lowest version that the server had to know in that time; 0: none.
  uint64_t held(const std::string& server, Instant from, Instant until) const;

 private:
  std::map<std::string, std::vector<std::pair<Instant, uint64_t>>> changes_;
};

struct TrustHistory {
  Confirmations confirmations;
  uint64_t required_since = 0;  // the first version that was seen to require proofs
  std::vector<Trial> trials;

  // Whether the server had to refuse it.
  bool forbids(const Trial& trial) const;
};

// kRights for a forbidden trial that was served, kLockout for an entitled trial that was denied.
void check_trials(const TrustHistory& history, Violations& violations);
// "denied.KIND" and "admitted.KIND", of the trials that were judged.
void count_trials(const TrustHistory& history, Tally& tally);

// kLockout for any operation that was denied, and for a client that keeps asking after `healed` and
// is never answered. All clients of `history` have the right to what they ask.
void check_clients_served(const History& history, Instant healed, Violations& violations);

}  // namespace dogfs::sim
