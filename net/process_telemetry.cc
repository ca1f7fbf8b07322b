#include "net/process_telemetry.h"

#include <algorithm>
#include <bit>
#include <ctime>
#include <filesystem>
#include <fstream>

#include <spdlog/logger.h>
#include <spdlog/sinks/rotating_file_sink.h>
#include <sys/resource.h>
#include <unistd.h>

#include "core/base/limits.h"
#include "core/base/metrics.h"
#include "net/limits/memory_limit.h"

namespace dogfs::net {
namespace {

constexpr size_t kRingBytes = 4 * limits::kMiB;
constexpr size_t kRecordBytesMax = 2 * limits::kKiB;
constexpr size_t kAuditFileBytes = 100 * limits::kMiB;
constexpr size_t kAuditFilesKept = 10;

WallTime system_time() {
  return {std::chrono::nanoseconds(std::chrono::system_clock::now().time_since_epoch()).count()};
}

size_t memory_of(const LogRecord& record) {
  return sizeof(record) + record.text.size() + record.node.size();
}

}  // namespace

// Record numbers start at the current time, so that a reader's cursor stays valid after a restart.
ProcessTelemetry::ProcessTelemetry(Log& log)
    : log_(log),
      started_(system_time()),
      last_number_(static_cast<uint64_t>(started_.nanoseconds)) {}

ProcessTelemetry::~ProcessTelemetry() = default;

Result<void> ProcessTelemetry::open_audit_log(const std::string& path) {
  try {
    audit_ = std::make_unique<spdlog::logger>(
        "audit", std::make_shared<spdlog::sinks::rotating_file_sink_mt>(path, kAuditFileBytes,
                                                                        kAuditFilesKept));
  } catch (const spdlog::spdlog_ex& error) {
    return fail(Code::kIo, "cannot open the audit log: {}; give another --audit-log", error.what());
  }
  audit_->set_pattern("time=%Y-%m-%dT%H:%M:%S.%eZ %v", spdlog::pattern_time_type::utc);
  audit_->flush_on(spdlog::level::info);
  audit_->set_error_handler([this](const std::string& why) {
    if (const uint64_t failures = ++audit_failures_; std::has_single_bit(failures))
      error("the audit log lacks {} records: {}", failures, why);
  });
  return {};
}

void ProcessTelemetry::write(LogLevel level, std::string_view text) {
  log_.write(level, text);
  if (level != LogLevel::kDebug)
    keep({.time = system_time(), .level = level, .text = std::string(text)});
}

void ProcessTelemetry::keep(LogRecord record) {
  if (record.text.size() > kRecordBytesMax) record.text = record.text.substr(0, kRecordBytesMax);
  const std::scoped_lock lock(mutex_);
  Ring& ring = record.request == 0 ? lines_ : steps_;
  record.number = ++last_number_;
  ring.bytes += memory_of(record);
  ring.records.push_back(std::move(record));
  for (; ring.bytes > kRingBytes; ring.records.pop_front())
    ring.bytes -= memory_of(ring.records.front());
}

std::vector<LogRecord> ProcessTelemetry::records(uint64_t after, bool requests, size_t most) const {
  const std::scoped_lock lock(mutex_);
  if (after > last_number_) after = 0;  // a number from an earlier run, before the clock went back
  const auto behind = [&](const Ring& ring) {
    return std::ranges::upper_bound(ring.records, after, {}, &LogRecord::number);
  };
  auto line = behind(lines_);
  auto step = requests ? behind(steps_) : steps_.records.end();
  std::vector<LogRecord> out;
  while (out.size() < most) {
    const bool lines_left = line != lines_.records.end();
    const bool steps_left = step != steps_.records.end();
    if (!lines_left && !steps_left) break;
    auto& next = !steps_left || (lines_left && line->number < step->number) ? line : step;
    out.push_back(*next);
    ++next;
  }
  return out;
}

// Writes one logfmt line. Quoting keeps text from users from forging other fields.
void ProcessTelemetry::audit(const AuditRecord& record) {
  if (!audit_) return;
  std::string line =
      fmt::format("user={:?} from={:?} action={:?} path={:?} outcome={:?}", record.user,
                  record.from, record.action, record.path, record.outcome);
  if (!record.detail.empty()) line += fmt::format(" detail={:?}", record.detail);
  if (record.request != 0) line += fmt::format(" request={:016X}", record.request);
  audit_->log(spdlog::level::info, spdlog::string_view_t(line));
}

MemoryUse ProcessTelemetry::memory() const {
  MemoryUse use{.limit_bytes = memory_limit("/")};
  uint64_t pages = 0;
  uint64_t resident = 0;
  if (std::ifstream("/proc/self/statm") >> pages >> resident)  // both in pages; see proc(5)
    use.bytes = resident * static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
  return use;
}

void ProcessTelemetry::describe(Metrics& metrics) const {
  const MemoryUse use = memory();
  if (use.bytes > 0) metrics.add("process_resident_memory_bytes", "Resident memory.", use.bytes);
  if (use.limit_bytes > 0)
    metrics.add("dogfs_memory_limit_bytes", "Limit of the cgroup, or the machine's memory.",
                use.limit_bytes);
  if (timespec used{}; ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used) == 0)
    metrics.add("process_cpu_seconds_total", "User and system time.",
                std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec));
  std::error_code error;
  uint64_t open = 0;
  for (std::filesystem::directory_iterator each("/proc/self/fd", error), end; !error && each != end;
       each.increment(error))
    ++open;
  if (!error) metrics.add("process_open_fds", "Open file descriptors.", open);
  if (rlimit limit{}; ::getrlimit(RLIMIT_NOFILE, &limit) == 0)
    metrics.add("process_max_fds", "Limit of open file descriptors.", limit.rlim_cur);
  metrics.add("process_start_time_seconds", "Start, in seconds since 1970.",
              static_cast<uint64_t>(started_.seconds()));
  metrics.add("dogfs_audit_failures_total", "Records that the audit log lacks.",
              audit_failures_.load());
}

}  // namespace dogfs::net
