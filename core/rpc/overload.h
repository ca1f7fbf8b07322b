#pragma once
// The refusal of an overloaded server, and how long a caller waits after one. The refusal is
// kUnavailable with a fixed text, so that callers of earlier releases retry it, too. It says that
// this copy of the request was not executed, and nothing about earlier copies.

#include "core/base/error.h"
#include "core/base/random.h"
#include "core/base/time.h"

namespace dogfs::rpc {

// A request that has waited this long in a server's queue is refused.
inline constexpr Duration kQueueTimeMax = 200ms;

Error overload_refusal();
// Also true for an error whose message quotes the overload refusal.
bool is_overload(const Error& error);
// The delay after `refusals` refusals (from 1) of a request: doubles from 50 ms to 1 s, jittered.
Duration overload_backoff(Random& random, int refusals);

}  // namespace dogfs::rpc
