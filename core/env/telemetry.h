#pragma once
// Telemetry: what a real process keeps for those who watch it: its latest log lines, the steps of
// requests, an audit log, and its use of the machine. Only the budget of memory depends on it. The
// simulated world has none. Owned by the world; used from the node's thread.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/env/log.h"

namespace dogfs {

class Metrics;

struct LogRecord {
  uint64_t number = 0;  // rises in the process that keeps it
  WallTime time;
  LogLevel level = LogLevel::kInfo;
  std::string node;      // empty: this one
  uint64_t request = 0;  // the id of the request that it is a step of; 0: of none
  std::string text;
};

struct AuditRecord {
  std::string_view user;  // empty: nobody said who asks
  std::string_view from;
  std::string_view action;
  std::string_view path;
  std::string_view detail;
  std::string_view outcome;
  uint64_t request = 0;
};

struct MemoryUse {
  uint64_t bytes = 0;        // resident; 0: not known
  uint64_t limit_bytes = 0;  // that the process can get at most; 0: not known
};

class Telemetry {
 public:
  virtual ~Telemetry() = default;

  // In memory only, until newer ones push it out. It gets its number here.
  virtual void keep(LogRecord record) = 0;
  // The first `most` behind that number; steps of requests only if asked for.
  virtual std::vector<LogRecord> records(uint64_t after, bool requests, size_t most) const = 0;

  virtual bool audits() const = 0;
  virtual void audit(const AuditRecord& record) = 0;

  virtual MemoryUse memory() const = 0;
  // Memory, processor time and descriptors.
  virtual void describe(Metrics& metrics) const = 0;
};

}  // namespace dogfs
