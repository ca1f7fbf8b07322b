#include "sim/run/workloads/conversions/ended_conversions.h"

#include <map>
#include <string>
#include <utility>
#include <variant>

namespace dogfs::sim {

void check_ended_conversions(const MergedLog& log, const RaftWatch& watch, Violations& violations) {
  if (log.partitioned()) return;
  std::map<LogIndex, Term> terms;
  for (const auto& entry : watch.groups().at(kRootGroup).safety.ledger())
    if (entry) terms[entry->index] = entry->term;
  std::map<std::string, uint64_t> running;  // the serial number of each path's conversion
  Term term;
  bool ran_in_term = false;
  for (const CommittedCommand& committed : log.commands()) {
    if (std::exchange(term, terms[committed.position]) != terms[committed.position])
      ran_in_term = !running.empty();
    const metadata::Operation& operation = committed.command.operation;
    const bool is_step = std::holds_alternative<metadata::ConvertFiles>(operation) ||
                         std::holds_alternative<metadata::FinishConversion>(operation);
    if (is_step && !ran_in_term)
      return violations.add({.oracle = Oracle::kInvariants, .when = committed.when},
                            "a leader has proposed {} at index {}, though every conversion had "
                            "ended before its term",
                            metadata::operation_name(operation), committed.position);
    if (!committed.response) continue;
    if (const auto* begun = std::get_if<metadata::ConvertTree>(&operation)) {
      running[begun->path] = committed.position.value;
      ran_in_term = true;
    } else if (const auto* cancelled = std::get_if<metadata::CancelConversion>(&operation)) {
      running.erase(cancelled->path);
    } else if (const auto* finished = std::get_if<metadata::FinishConversion>(&operation)) {
      std::erase_if(running, [&](const auto& each) { return each.second == finished->serial; });
    }
  }
}

}  // namespace dogfs::sim
