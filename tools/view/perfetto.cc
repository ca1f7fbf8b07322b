// Exports a run as Trace Event JSON. Slices of one thread must nest, so each node becomes a
// process, and each of its timeline rows a thread.
#include <set>

#include <nlohmann/json.hpp>

#include "tools/view/lane_layout.h"
#include "tools/view/view.h"

namespace dogfs::tool {
namespace {

using nlohmann::json;

class TraceWriter {
 public:
  explicit TraceWriter(const sim::Recording& recording) : recording_(recording) {
    name("process_name", kRunProcess, 0, "run");
    for (uint32_t node = 0; node < recording.nodes().size(); ++node)
      name("process_name", process_of(node), 0, recording.nodes()[node]);
  }

  std::string write() {
    write_spans();
    for (const auto& note : recording_.notes()) instant(note.node, Track::kLog, note.at, note.text);
    for (const auto& message : recording_.messages())
      instant(message.from, Track::kMessages, message.time.from,
              fmt::format("to {}: {}", recording_.nodes()[message.to], message.text));
    for (const auto& margin : recording_.margins())
      if (margin.least)
        add({{"ph", "C"},
             {"pid", kRunProcess},
             {"name", "margin"},
             {"ts", microseconds_of(margin.at)},
             {"args", {{"losses survived", *margin.least}}}});
    for (const sim::Violation& violation : recording_.violations)
      add({{"ph", "i"},
           {"s", "g"},
           {"pid", kRunProcess},
           {"name", fmt::format("FAILED: {}", sim::broken_promise(violation))},
           {"ts", microseconds_of(violation.when.value_or(recording_.ended))},
           {"args", {{"violation", describe(violation)}}}});
    return "{\"traceEvents\": [" + text_ + "\n]}\n";
  }

 private:
  static constexpr uint32_t kRunProcess = 1;
  static constexpr uint32_t kRowsMax = 10'000;
  enum class Track : uint8_t { kLog, kMessages, kDown, kRepairs, kFirstRow };

  static uint32_t process_of(uint32_t node) { return kRunProcess + 1 + node; }

  void add(const json& event) {
    text_ += text_.empty() ? "\n" : ",\n";
    text_ += event.dump(-1, ' ', false, json::error_handler_t::replace);
  }
  void name(const char* what, uint32_t process, uint32_t thread, std::string_view text) {
    add({{"ph", "M"},
         {"name", what},
         {"pid", process},
         {"tid", thread},
         {"args", {{"name", text}}}});
  }
  // Thread ids are unique over all processes, and none equals the id of a process.
  uint32_t thread_of(uint32_t node, uint32_t track, std::string_view called) {
    const auto next =
        process_of(static_cast<uint32_t>(recording_.nodes().size() + threads_.size()));
    const auto [thread, is_new] = threads_.try_emplace({node, track}, next);
    if (is_new) name("thread_name", process_of(node), thread->second, called);
    return thread->second;
  }
  void instant(uint32_t node, Track track, Instant at, const std::string& text) {
    add({{"ph", "i"},
         {"s", "t"},
         {"pid", process_of(node)},
         {"tid", thread_of(node, std::to_underlying(track), track == Track::kLog ? "log" : "sent")},
         {"ts", microseconds_of(at)},
         {"name", text}});
  }
  void write_spans() {
    const LaneLayout layout = lay_out_lanes(recording_, kRowsMax);
    for (size_t i = 0; i < recording_.spans().size(); ++i) {
      const auto& span = recording_.spans()[i];
      uint32_t track = std::to_underlying(Track::kFirstRow) + layout.rows[i];
      if (span.kind == SpanKind::kDown) track = std::to_underlying(Track::kDown);
      if (span.kind == SpanKind::kRepair) track = std::to_underlying(Track::kRepairs);
      json details = json::object();
      if (span.kind == SpanKind::kOperation) details["outcome"] = outcome_word(span.outcome);
      if (!span.detail.empty()) details["detail"] = span.detail;
      const int64_t from = microseconds_of(span.time.from);
      add({{"ph", "X"},
           {"cat", kind_word(span.kind)},
           {"pid", process_of(span.node)},
           {"tid", thread_of(span.node, track, kind_word(span.kind))},
           {"ts", from},
           {"dur", microseconds_of(end_of(recording_, span.time)) - from},
           {"name", span.label},
           {"args", std::move(details)}});
    }
  }

  const sim::Recording& recording_;
  std::map<std::pair<uint32_t, uint32_t>, uint32_t> threads_;
  std::string text_;
};

}  // namespace

std::string render_perfetto(const sim::Recording& recording) {
  return TraceWriter(recording).write();
}

}  // namespace dogfs::tool
