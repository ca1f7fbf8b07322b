#pragma once
// The client and server sides of the calls that fetch a server's metrics and latest log records.
// They use the server's RPC port, so no second port is needed. Plain functions; the arguments must
// outlive the calls and the handlers.

#include <functional>

#include "core/env/telemetry.h"
#include "core/rpc/client.h"
#include "core/rpc/server.h"

namespace dogfs::rpc {

inline constexpr size_t kLogRecordsPerCall = 256;

// Registers the handlers for metrics and logs. `describe` adds the node's own metrics.
void serve_telemetry(Env& env, Server& server, std::function<void(Metrics&)> describe);

// Fetches a server's metrics, in the text format of Prometheus.
Task<Result<std::string>> ask_for_metrics(Client& client, Address server);
// Fetches a server's log records after number `after`. `requests` includes request traces.
Task<Result<std::vector<LogRecord>>> ask_for_logs(Client& client, Address server, uint64_t after,
                                                  bool requests);
// Sends log records to a server, which stores them with its own records.
Task<Result<void>> send_logs(Client& client, Address server, std::vector<LogRecord> records);

}  // namespace dogfs::rpc
