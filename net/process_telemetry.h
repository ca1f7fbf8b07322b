#pragma once
// ProcessTelemetry: the Telemetry of a real process, and the Log that feeds it. Lines go on to the
// process's own log, and the latest stay in memory. Steps of requests are kept apart from them, so
// that load pushes no warning out. Any thread.

#include <array>
#include <atomic>
#include <deque>
#include <memory>
#include <mutex>

#include "core/base/error.h"
#include "core/env/telemetry.h"

namespace spdlog {
class logger;
}

namespace dogfs::net {

class ProcessTelemetry final : public Telemetry, public Log {
 public:
  // `log` must outlive this object.
  explicit ProcessTelemetry(Log& log);
  ~ProcessTelemetry() override;

  // Appends audit records to the file, and rotates it when it grows large. Fails with kIo.
  Result<void> open_audit_log(const std::string& path);

  bool enabled(LogLevel level) const override { return log_.enabled(level); }
  void write(LogLevel level, std::string_view text) override;

  void keep(LogRecord record) override;
  std::vector<LogRecord> records(uint64_t after, bool requests, size_t most) const override;
  bool audits() const override { return audit_ != nullptr; }
  void audit(const AuditRecord& record) override;
  MemoryUse memory() const override;
  void describe(Metrics& metrics) const override;

 private:
  struct Ring {
    std::deque<LogRecord> records;
    size_t bytes = 0;
  };

  Log& log_;
  const WallTime started_;
  std::unique_ptr<spdlog::logger> audit_;
  std::atomic<uint64_t> audit_failures_ = 0;
  mutable std::mutex mutex_;  // guards the members below
  Ring lines_;
  Ring steps_;
  uint64_t last_number_;
};

}  // namespace dogfs::net
