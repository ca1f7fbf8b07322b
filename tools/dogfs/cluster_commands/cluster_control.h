#pragma once
// Starting and stopping a local cluster: what `dogfs cluster` does, for the benchmark, too. Each
// call blocks. Those that start or stop servers hold the lock of the cluster's directory meanwhile:
// kUnavailable when another program does. A failed call undoes nothing, and can be repeated.

#include <functional>
#include <string>

#include "core/base/error.h"
#include "tools/dogfs/local_cluster/local_cluster.h"

namespace dogfs::tool {

// A progress callback, called with one line for each completed step.
using Report = std::function<void(const LocalNode& node, const std::string& done)>;

// Starts the stopped servers and waits until a leader is elected and every server has joined and is
// live. In a secure cluster, each also has the latest security settings. A server whose key was
// revoked is left out: only start_server() undoes a revocation. If a server exits, returns its
// error or the end of its log. kExists: a server's port is taken. Servers that were started stay
// up. `replace_lost`: as LocalCluster::start.
Result<void> bring_up(LocalCluster& cluster, const Report& report, bool replace_lost = false);
// Waits like bring_up(), for a caller that has started all servers itself.
Result<void> wait_until_whole(const LocalCluster& cluster, const Report& report);
// Starts one server and waits until it has joined the cluster, or for a chunk server until it
// listens while too few metadata servers run. kExists when it runs or its address is taken;
// kDeadline when it runs and does not join; its own error when it ended by itself.
Result<void> start_server(LocalCluster& cluster, const LocalNode& node, bool replace_lost = false);
// Sends SIGKILL. kPrecondition if the server is not running; kDenied if another user runs it.
Result<void> kill_server(const LocalCluster& cluster, const LocalNode& node);
Result<void> kill_gateway(const LocalCluster& cluster);
// Sends SIGTERM to every server, and SIGKILL to those that are still there after ten seconds. Fails
// if a server keeps running: kDenied when it belongs to another user, kPrecondition when its
// process is not known. The others are stopped all the same.
Result<void> bring_down(const LocalCluster& cluster, const Report& report);

}  // namespace dogfs::tool
