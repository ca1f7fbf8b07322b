#pragma once
// Telemetry: the monitoring data of a real process: its latest log lines, the steps of requests, an
// audit log, and its use of the machine. Only the memory budget depends on it. The simulated world
// has none. Owned by the world; used from the node's thread.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/env/log.h"

namespace dogfs {

class Metrics;

struct LogRecord {
  uint64_t number = 0;  // sequence number within the process that stores the record
  WallTime time;
  LogLevel level = LogLevel::kInfo;
  std::string node;      // empty: the local node
  uint64_t request = 0;  // id of the request that the record belongs to; 0: none
  std::string text;
};

struct AuditRecord {
  std::string_view user;  // empty: an anonymous caller
  std::string_view from;
  std::string_view action;
  std::string_view path;
  std::string_view detail;
  std::string_view outcome;
  uint64_t request = 0;
};

struct MemoryUse {
  uint64_t bytes = 0;        // resident memory; 0: unknown
  uint64_t limit_bytes = 0;  // the process's memory limit; 0: unknown
};

class Telemetry {
 public:
  virtual ~Telemetry() = default;

  // Numbers the record and keeps it in memory, until newer records evict it.
  virtual void keep(LogRecord record) = 0;
  // Returns up to `most` records after number `after`. `requests` includes the steps of requests.
  virtual std::vector<LogRecord> records(uint64_t after, bool requests, size_t most) const = 0;

  virtual bool audits() const = 0;
  virtual void audit(const AuditRecord& record) = 0;

  virtual MemoryUse memory() const = 0;
  // Adds metrics for the process's memory, processor time and descriptors.
  virtual void describe(Metrics& metrics) const = 0;
};

}  // namespace dogfs
