#include "core/base/metrics.h"

#include <algorithm>

#include <fmt/format.h>

namespace dogfs {
namespace {

// Formats microseconds as seconds without trailing zeros: "0.0025", "1".
std::string decimal_seconds(uint64_t microseconds) {
  std::string text = fmt::format("{}.{:06}", microseconds / 1'000'000, microseconds % 1'000'000);
  while (text.ends_with('0')) text.pop_back();
  if (text.ends_with('.')) text.pop_back();
  return text;
}

int64_t whole_microseconds(Duration duration) {
  return std::max<int64_t>(0, std::chrono::ceil<std::chrono::microseconds>(duration).count());
}

}  // namespace

// Prometheus allows only three escapes, and demands UTF-8. So the value is escaped twice: other
// special bytes appear as the literal text of their C++ escapes.
std::string metric_label(std::string_view name, std::string_view value) {
  const std::string escaped = fmt::format("{:?}", value);
  return fmt::format("{}={:?}", name, escaped.substr(1, escaped.size() - 2));
}

void RequestCounts::add(Duration took, bool failed) {
  const int64_t time = whole_microseconds(took);
  ++buckets_[static_cast<size_t>(std::ranges::lower_bound(kBoundsUs, time) - kBoundsUs.begin())];
  microseconds_ += static_cast<uint64_t>(time);
  failures_ += failed;
}

std::string& Metrics::family(std::string_view name, std::string_view help, bool histogram) {
  std::string& text = families_[std::string(name)];
  const std::string_view plain = name.ends_with("_total") ? "counter" : "gauge";
  if (text.empty())
    text = fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n", name, help,
                       histogram ? "histogram" : plain);
  return text;
}

void Metrics::add(std::string_view name, std::string_view help, uint64_t value,
                  std::string_view labels) {
  family(name, help) += labels.empty() ? fmt::format("{} {}\n", name, value)
                                       : fmt::format("{}{{{}}} {}\n", name, labels, value);
}

void Metrics::add(std::string_view name, std::string_view help, Duration value) {
  family(name, help) += fmt::format("{} {}\n", name, decimal_seconds(whole_microseconds(value)));
}

void Metrics::add(std::string_view prefix, const RequestCounts& counts, std::string_view labels) {
  const std::string name = fmt::format("{}_request_duration_seconds", prefix);
  std::string& text = family(name, "Time from a request to its answer.", true);
  uint64_t count = 0;
  for (size_t i = 0; i < counts.buckets_.size(); ++i) {
    count += counts.buckets_[i];
    const bool last = i == RequestCounts::kBoundsUs.size();
    text += fmt::format("{}_bucket{{{},le=\"{}\"}} {}\n", name, labels,
                        last ? "+Inf" : decimal_seconds(RequestCounts::kBoundsUs[i]), count);
  }
  text += fmt::format("{0}_sum{{{1}}} {2}\n{0}_count{{{1}}} {3}\n", name, labels,
                      decimal_seconds(counts.microseconds_), count);
  add(fmt::format("{}_requests_total", prefix), "Requests that were answered.", count, labels);
  add(fmt::format("{}_errors_total", prefix), "Requests that failed.", counts.failures_, labels);
}

std::string Metrics::text() const {
  std::string out;
  for (const auto& [name, text] : families_) out += text;
  return out;
}

}  // namespace dogfs
