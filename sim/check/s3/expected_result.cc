#include "sim/check/s3/expected_result.h"

#include <fmt/format.h>

#include "sim/check/s3/evaluation.h"

namespace dogfs::sim::model {
namespace {

bool answer_matches(const Answer& expected, const Answer& seen, BucketState& state) {
  const auto same_name = [&](const std::string& name, const std::string& told) {
    return is_placeholder(name) ? state.learn(name, told) : name == told;
  };
  const auto same = [](const auto& field, const auto& told) {
    return !field || !told || field == told;
  };
  if (expected.id && seen.id && !same_name(*expected.id, *seen.id)) return false;
  if (expected.etag && seen.etag && !same_name(*expected.etag, *seen.etag)) return false;
  if (expected.sses.any() && (seen.sses & ~expected.sses).any()) return false;
  if (expected.items.size() != seen.items.size()) return false;
  for (size_t i = 0; i < seen.items.size(); ++i) {
    const ListingItem& item = expected.items[i];
    const ListingItem& told = seen.items[i];
    if (item.key != told.key || item.length != told.length || item.marker != told.marker ||
        item.latest != told.latest || !same_name(item.id, told.id) ||
        !same_name(item.etag, told.etag))
      return false;
  }
  return same(expected.marker, seen.marker) && same(expected.length, seen.length) &&
         same(expected.tag, seen.tag) && same(expected.retention, seen.retention) &&
         same(expected.legal_hold, seen.legal_hold) && same(expected.versioning, seen.versioning) &&
         expected.prefixes == seen.prefixes && expected.more == seen.more;
}

}  // namespace

ExpectedResult evaluate_request(const AccountFacts& site, const BucketState& bucket,
                                const Request& request, const RequestTimes& moment) {
  return Evaluation(site, bucket, request, moment).rule();
}

std::optional<BucketState> state_after(const ExpectedResult& ruling, const Answer& seen) {
  if (!ruling.may_succeed || (seen.content && !ruling.bytes.are(*seen.content)))
    return std::nullopt;
  for (const Answer& expected : ruling.answers)
    if (BucketState state = ruling.after; answer_matches(expected, seen, state)) return state;
  return std::nullopt;
}

std::string describe(const ExpectedResult& ruling) {
  std::string text;
  if (ruling.may_succeed) text = describe(ruling.answers.front());
  for (const Status status : ruling.refusals)
    text += fmt::format("{}{}", text.empty() ? "" : ", or ", name_of(status));
  return text;
}

}  // namespace dogfs::sim::model
