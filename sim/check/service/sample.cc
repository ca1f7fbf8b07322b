#include "sim/check/service/sample.h"

#include <fmt/format.h>

#include "sim/check/history.h"

namespace dogfs::sim {
namespace {

Sample::End sample_end(const Operation& operation) {
  if (operation.outcome == Outcome::kDone) return Sample::End::kDone;
  if (operation.outcome == Outcome::kUnknown) return Sample::End::kUnknown;
  if (was_not_served(operation)) return Sample::End::kRefused;
  const bool moves_bytes = operation.act == Act::kPut || operation.act == Act::kGet;
  return moves_bytes ? Sample::End::kDeclined : Sample::End::kAnswered;
}

}  // namespace

void add_samples(const History& history, std::vector<Sample>& samples) {
  for (const Operation& operation : history.operations())
    if (!is_of_checker(operation) && operation.outcome != Outcome::kPending)
      samples.push_back({.client = fmt::format("client-{}", operation.client),
                         .kind = act_name(operation.act),
                         .began = operation.began,
                         .ended = operation.ended,
                         .end = sample_end(operation),
                         .changes = changes(operation.act)});
}

}  // namespace dogfs::sim
