#pragma once
// Ends the clients that a program has not ended when it exits. Otherwise their threads would run on
// while exit() tears down OpenSSL. The runtimes of other languages seldom free everything.

#include <memory>

#include "tools/client/client_worker.h"

namespace dogfs::c {

// May be called from any thread. Does not keep the worker alive.
void shut_down_at_exit(const std::shared_ptr<BlockingClient::Worker>& worker);

}  // namespace dogfs::c
