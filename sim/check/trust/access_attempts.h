#pragma once
// The oracles of access control: nobody acts without the right, and nobody with the right is locked
// out. They check access attempts whose correct outcome is known beforehand.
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

enum class AttemptOutcome : uint8_t { kServed, kDenied, kOther };

struct AccessAttempt {
  std::string kind{};  // names the counter: "revoked_key" is counted as "denied.revoked_key"
  std::string act{};   // the operation's name for reports, such as "shard_stat"
  // The host that authorizes the request. Empty for the metadata leader, or the client itself.
  std::string server{};
  // The trust state version that revoked the right. 0: the first that requires credentials.
  uint64_t since = 0;
  bool entitled = false;
  bool in_any_mode = false;  // it is forbidden also where credentials are not required
  Instant began{};
  Instant ended{};
  AttemptOutcome reaction = AttemptOutcome::kOther;
  std::string said{};  // the text of the error
};

// Which versions of the trust state the servers were reported to hold. Times must not decrease.
class Confirmations {
 public:
  void confirm(const std::string& server, uint64_t version, Instant now);
  // Call when the server starts without the disk that held its trust state.
  void forget(const std::string& server, Instant now);
  // Returns the lowest trust state version that the server held in that interval, or 0.
  uint64_t held(const std::string& server, Instant from, Instant until) const;

 private:
  std::map<std::string, std::vector<std::pair<Instant, uint64_t>>> changes_;
};

struct TrustHistory {
  Confirmations confirmations;
  uint64_t required_since = 0;  // the first trust state version seen to require credentials
  std::vector<AccessAttempt> access_attempts;

  // Whether the server was obliged to refuse this attempt.
  bool must_be_refused(const AccessAttempt& access_attempt) const;
};

// Reports kRights if a forbidden attempt was served, and kLockout if a permitted one was denied.
void check_access_attempts(const TrustHistory& history, Violations& violations);
// Counts the checked attempts as "denied.KIND" and "admitted.KIND".
void count_access_attempts(const TrustHistory& history, Tally& tally);

// Reports kLockout for any operation that was denied, and for a client that keeps asking after
// `healed` and is never answered. All clients of `history` are authorized for their requests.
void check_clients_served(const History& history, Instant healed, Violations& violations);

}  // namespace dogfs::sim
