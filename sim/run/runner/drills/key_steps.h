#pragma once
// Steps for drills (tests of operators' procedures) that check and revoke servers' keys. They do
// nothing in a cluster without security. A failed step adds a violation and returns false.

#include <optional>
#include <string>
#include <vector>

#include "sim/run/runner/drills/drill_fixture.h"

namespace dogfs::sim {

// Returns the server's key, or nothing unless the server is running in a secure cluster.
std::optional<crypto::Key> key_in_use(Host& server);

// Waits for `key` to become invalid, as it must once its disk has left the cluster.
bool await_end_of_key(DrillFixture& fixture, const std::optional<crypto::Key>& key);

// Restarts a chunk server with one disk lacking the server's key, as a newly added disk would.
bool start_with_keyless_disk(DrillFixture& fixture, Host& server);

// The server is locked out, and the status must give `cause` as the reason.
bool check_lockout_is_named(DrillFixture& fixture, const Host& server, const std::string& cause);

// Revokes the key of one of these servers without force, often just after another has died. If the
// leader agrees, every file must be readable. Then both servers return.
bool revoke_by_plan(DrillFixture& fixture, const std::vector<Host*>& servers, Random& random);

}  // namespace dogfs::sim
