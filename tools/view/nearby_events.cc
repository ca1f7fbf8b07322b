#include "tools/view/nearby_events.h"

#include <algorithm>

#include "tools/view/lane_layout.h"

namespace dogfs::tool {
namespace {

constexpr ptrdiff_t kEventsBefore = 12;
constexpr ptrdiff_t kEventsAfter = 6;

struct NearbyEvent {
  Instant at;
  uint32_t node = 0;
  std::string text;
  size_t order = 0;  // breaks ties between events with the same time
};

std::vector<NearbyEvent> nearby_events_of(const sim::Recording& recording) {
  std::vector<NearbyEvent> all;
  for (const auto& note : recording.notes()) all.push_back({note.at, note.node, note.text});
  for (const auto& span : recording.spans()) {
    if (span.kind == SpanKind::kDown) continue;  // already listed among the recording's notes
    const bool operation = span.kind == SpanKind::kOperation;
    const std::string_view verb = operation                       ? "begins: "
                                  : span.kind == SpanKind::kFault ? "fault: "
                                                                  : "";
    all.push_back({span.time.from, span.node, std::string(verb) + span.label});
    if (operation && span.time.until != kNever)
      all.push_back({span.time.until, span.node,
                     fmt::format("{}: {}", outcome_word(span.outcome), span.label)});
  }
  for (size_t i = 0; i < all.size(); ++i) all[i].order = i;
  std::ranges::sort(all, {},
                    [](const NearbyEvent& each) { return std::pair(each.at, each.order); });
  return all;
}

}  // namespace

std::string events_near(const sim::Recording& recording, Instant moment) {
  std::string text;
  for (const auto& span : recording.spans())
    if (span.kind == SpanKind::kFault && span.time.from <= moment && moment < span.time.until)
      text += fmt::format("Fault active since {}: {}, {}\n", moment_text(span.time.from),
                          recording.nodes()[span.node], span.label);
  const std::vector<NearbyEvent> all = nearby_events_of(recording);
  const auto add = [&](auto first, auto last) {
    for (; first != last; ++first)
      text += fmt::format("{:>10}  {:<10} {}\n", moment_text(first->at),
                          recording.nodes()[first->node], first->text);
  };
  const auto next = std::ranges::upper_bound(all, moment, {}, &NearbyEvent::at);
  add(next - std::min(kEventsBefore, next - all.begin()), next);
  text += fmt::format("{:>10}  >>>> INEVITABLE FROM HERE\n", moment_text(moment));
  add(next, next + std::min(kEventsAfter, all.end() - next));
  text.pop_back();
  return text;
}

}  // namespace dogfs::tool
