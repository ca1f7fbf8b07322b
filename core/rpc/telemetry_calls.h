#pragma once
// Both sides of the calls by which any server is watched: its metrics and its latest log records.
// They go over the port that it serves on, so that no server needs another one. Plain functions;
// what they are given outlives them, and their handlers.

#include <functional>

#include "core/env/telemetry.h"
#include "core/rpc/client.h"
#include "core/rpc/server.h"

namespace dogfs::rpc {

inline constexpr size_t kLogRecordsPerCall = 256;

// `describe` adds what the node knows to the metrics of its server and its process.
void serve_telemetry(Env& env, Server& server, std::function<void(Metrics&)> describe);

// In the text format of Prometheus.
Task<Result<std::string>> ask_for_metrics(Client& client, Address server);
// As Telemetry::records().
Task<Result<std::vector<LogRecord>>> ask_for_logs(Client& client, Address server, uint64_t after,
                                                  bool requests);
// The server keeps them among its own.
Task<Result<void>> send_logs(Client& client, Address server, std::vector<LogRecord> records);

}  // namespace dogfs::rpc
