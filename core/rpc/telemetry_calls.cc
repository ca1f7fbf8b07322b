#include "core/rpc/telemetry_calls.h"

#include <algorithm>

#include "core/env/env.h"
#include "core/proto/rpc.pb.h"
#include "core/rpc/waits.h"

namespace dogfs::rpc {
namespace {

constexpr Duration kTelemetryLimit = waits::kDiskAnswer;

Buffer encode_log_records(const std::vector<LogRecord>& records) {
  proto::LogLines message;
  for (const LogRecord& record : records) {
    proto::LogLine& line = *message.add_lines();
    line.set_number(record.number);
    line.set_time(record.time.nanoseconds);
    line.set_level(static_cast<uint32_t>(record.level));
    line.set_node(record.node);
    line.set_request(record.request);
    line.set_text(record.text);
  }
  return serialize(message);
}

Result<std::vector<LogRecord>> decode_log_records(const Buffer& bytes) {
  proto::LogLines message;
  TRY_VOID(parse(bytes, message));
  std::vector<LogRecord> out;
  for (const proto::LogLine& line : message.lines()) {
    const uint32_t level = std::min(line.level(), static_cast<uint32_t>(LogLevel::kError));
    out.push_back({.number = line.number(),
                   .time = {line.time()},
                   .level = static_cast<LogLevel>(level),
                   .node = line.node().substr(0, limits::kNameBytesMax),
                   .request = line.request(),
                   .text = line.text()});
  }
  return out;
}

Result<Reply> answer_log_request(const Telemetry& telemetry, const Call& call) {
  proto::LogsRequest asked;
  TRY_VOID(parse(call.message, asked));
  return Reply{
      {},
      encode_log_records(telemetry.records(asked.after(), asked.requests(), kLogRecordsPerCall))};
}

Result<Reply> store_forwarded_logs(Telemetry& telemetry, const Call& call) {
  TRY(records, decode_log_records(call.bulk));
  for (LogRecord& record : records) {
    record.node = fmt::format("{}@{}", record.node, call.peer.address.host);
    telemetry.keep(std::move(record));
  }
  return Reply();
}

}  // namespace

void serve_telemetry(Env& env, Server& server, std::function<void(Metrics&)> describe) {
  Telemetry* telemetry = env.telemetry();
  if (telemetry == nullptr) return;
  server.handle_directly(Method::kMetrics, [telemetry, &server, describe = std::move(describe)](
                                               const Call&, Responder respond) {
    Metrics metrics;
    telemetry->describe(metrics);
    server.describe(metrics);
    describe(metrics);
    respond(Reply{{}, Buffer::take(metrics.text())});
  });
  server.handle_directly(Method::kLogs, [telemetry](const Call& call, Responder respond) {
    respond(answer_log_request(*telemetry, call));
  });
  server.handle_directly(Method::kKeepLogs, [telemetry](const Call& call, Responder respond) {
    respond(store_forwarded_logs(*telemetry, call));
  });
}

Task<Result<std::string>> ask_for_metrics(Client& client, Address server) {
  CO_TRY(reply,
         co_await client.call(std::move(server), Method::kMetrics, Buffer(), kTelemetryLimit));
  co_return std::string(reply.bulk.text());
}

Task<Result<std::vector<LogRecord>>> ask_for_logs(Client& client, Address server, uint64_t after,
                                                  bool requests) {
  proto::LogsRequest asked;
  asked.set_after(after);
  asked.set_requests(requests);
  CO_TRY(reply,
         co_await client.call(std::move(server), Method::kLogs, serialize(asked), kTelemetryLimit));
  co_return decode_log_records(reply.bulk);
}

Task<Result<void>> send_logs(Client& client, Address server, std::vector<LogRecord> records) {
  CO_TRY_VOID(co_await client.call(std::move(server), Method::kKeepLogs, Buffer(), kTelemetryLimit,
                                   encode_log_records(records)));
  co_return Result<void>();
}

}  // namespace dogfs::rpc
