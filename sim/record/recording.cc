#include "sim/record/recording.h"

#include <utility>

#include "core/base/words.h"
#include "core/namespace/api/slots.h"

namespace dogfs::sim {
namespace {

std::string request_text_of(const Operation& operation) {
  std::string text = fmt::format("{} {}", act_name(operation.act), operation.path);
  if (!operation.to.empty()) text += " to " + operation.to;
  if (operation.act == Act::kPut) text += ", " + size_in_words(operation.content.length);
  return text;
}

std::string result_text_of(const Operation& operation) {
  if (operation.outcome == Outcome::kRefused && operation.code)
    return std::string(code_name(*operation.code));
  if (operation.outcome != Outcome::kDone) return "";
  const std::string read =
      operation.act == Act::kGet ? size_in_words(operation.read.length) + ", " : "";
  if (!operation.position) return read + "from several groups";
  const GroupId group = metadata::group_of_position(operation.position);
  return fmt::format("{}at log entry {}{}", read, metadata::index_at(operation.position),
                     group == kRootGroup ? "" : fmt::format(" of group {}", group));
}

}  // namespace

uint32_t Recording::node(std::string_view name) {
  if (const auto found = numbers_.find(name); found != numbers_.end()) return found->second;
  nodes_.emplace_back(name);
  return numbers_[nodes_.back()] = static_cast<uint32_t>(nodes_.size() - 1);
}

bool Recording::has_capacity() {
  left_out_ += events() < kEventsMax ? 0 : 1;
  return events() < kEventsMax;
}

size_t Recording::begin(std::string_view name, Kind kind, Instant at, std::string label,
                        std::string detail) {
  spans_.push_back({node(name), kind, {at}, std::move(label), std::move(detail)});
  return spans_.size() - 1;
}

void Recording::add_operation(std::string_view name, Interval time, Outcome outcome,
                              std::string asked, std::string told, bool declined) {
  if (outcome == Outcome::kPending) outcome = Outcome::kUnknown;
  // An unanswered operation is shown as ending when its client next goes down.
  for (size_t i = 0;
       time.until == kNever && i < spans_.size() && spans_[i].kind != Kind::kOperation; ++i)
    if (spans_[i].kind == Kind::kDown && spans_[i].time.from >= time.from &&
        nodes_[spans_[i].node] == name)
      time.until = spans_[i].time.from;
  spans_.push_back({node(name), Kind::kOperation, time, std::move(asked), std::move(told), outcome,
                    declined && outcome == Outcome::kRefused});
}

void Recording::add_history(const History& history) {
  for (const Operation& operation : history.operations())
    add_operation(operation.client == 0 ? "checker" : fmt::format("client-{}", operation.client),
                  {operation.began, operation.ended}, operation.outcome, request_text_of(operation),
                  result_text_of(operation), !was_not_served(operation));
}

void Recording::add_note(std::string_view name, Instant at, bool warning, std::string text) {
  if (has_capacity()) notes_.push_back({node(name), at, warning, std::move(text)});
}

void Recording::add_message(std::string_view from, std::string_view to, Interval time,
                            std::string text) {
  if (has_capacity()) messages_.push_back({node(from), node(to), time, std::move(text)});
}

void Recording::set_state(std::string_view name, Instant at, const std::string& topic,
                          std::string text) {
  const std::pair key(node(name), topic);
  const auto last = last_states_.find(key);
  if ((last != last_states_.end() && states_[last->second].text == text) || !has_capacity()) return;
  last_states_[key] = states_.size();
  states_.push_back({key.first, at, topic, std::move(text)});
}

void Recording::set_margin(Margin margin) {
  if (margins_.empty() || margins_.back().least != margin.least ||
      margins_.back().lacking != margin.lacking)
    margins_.push_back(margin);
}

void Recording::set_lead(std::string_view name, uint64_t group, Instant at,
                         const std::string& label) {
  const std::pair key(node(name), group);
  if (const auto lead = leads_.find(key); lead != leads_.end()) {
    if (spans_[lead->second].label == label) return;
    end(lead->second, at);
    leads_.erase(lead);
  }
  if (!label.empty()) leads_[key] = begin(name, Kind::kLeader, at, label);
}

void Recording::set_running(std::string_view name, Instant at, bool running) {
  const uint32_t number = node(name);
  const auto down = downs_.find(number);
  if (running == (down == downs_.end())) return;
  if (running) {
    end(down->second, at);
    downs_.erase(down);
    return;
  }
  downs_[number] = begin(name, Kind::kDown, at, "down");
  for (auto lead = leads_.lower_bound({number, 0});
       lead != leads_.end() && lead->first.first == number; lead = leads_.erase(lead))
    end(lead->second, at);
}

}  // namespace dogfs::sim
