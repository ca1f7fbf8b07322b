#include "tools/harness/endpoint/program_clock.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <string_view>

#include "core/http/date.h"
#include "tools/harness/endpoint/exchange.h"

namespace dogfs::sim {
namespace {

constexpr int64_t kSameClockSeconds = 60;
constexpr int64_t kSignatureSkewSeconds = 900;

std::optional<int64_t> date_of_presigned_url(std::string_view target) {
  constexpr std::string_view kParameter = "X-Amz-Date=";
  const size_t found = target.find(kParameter);
  if (found == std::string_view::npos) return std::nullopt;
  target.remove_prefix(found + kParameter.size());
  return http::parse_compact_date(target.substr(0, target.find('&')));
}

}  // namespace

WallTime machine_time() {
  return {std::chrono::nanoseconds(std::chrono::system_clock::now().time_since_epoch()).count()};
}

void ProgramClock::observe(const Exchange& exchange, WallTime cluster_time) {
  for (const auto parse : {http::parse_compact_date, http::parse_http_date})
    if (const auto signed_at = parse(exchange.date)) return set(*signed_at);
  // An old presigned URL must still expire. So adopt its date only if it is in the future, or if it
  // shows that the test has frozen its clock at the simulated cluster's date.
  const auto presigned_at = date_of_presigned_url(exchange.target);
  if (!presigned_at) return;
  const int64_t age = now().seconds() - *presigned_at;
  const bool clock_moved_forward = age < -kSameClockSeconds;
  const bool frozen_at_cluster_date =
      !frozen_seconds_ && age > kSignatureSkewSeconds &&
      std::abs(cluster_time.seconds() - *presigned_at) <= kSignatureSkewSeconds;
  if (clock_moved_forward || frozen_at_cluster_date) set(*presigned_at);
}

WallTime ProgramClock::now() const {
  constexpr int64_t kNanosecondsPerSecond = 1'000'000'000;
  if (!frozen_seconds_) return machine_time();
  return {std::clamp<int64_t>(*frozen_seconds_, 0, INT64_MAX / kNanosecondsPerSecond) *
          kNanosecondsPerSecond};
}

void ProgramClock::set(int64_t seconds) {
  frozen_seconds_.reset();
  if (std::abs(machine_time().seconds() - seconds) > kSameClockSeconds) frozen_seconds_ = seconds;
}

}  // namespace dogfs::sim
