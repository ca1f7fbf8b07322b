#include "tools/dogfs/transfer/throttle.h"

#include <algorithm>
#include <chrono>
#include <string>

#include "core/env/env.h"
#include "tools/dogfs/cli/text/quantity.h"

namespace dogfs::tool {
namespace {

constexpr uint64_t kStepsPerSecond = 10;
// The most idle time that counts as credit: enough for late timers, too little for a burst.
constexpr Duration kCreditMax = 100ms;

}  // namespace

Result<uint64_t> parse_rate(std::string_view text) {
  if (text == "off") return 0;
  std::string size(text.ends_with("/s") ? text.substr(0, text.size() - 2) : text);
  if (size.find_first_not_of("0123456789.") == std::string::npos) size += 'K';
  const auto bytes = parse_bytes(size);
  // Reject a nonzero rate that rounds down to 0, which would mean no limit.
  if (bytes && (*bytes > 0 || size.find_first_of("123456789") == std::string::npos)) return *bytes;
  return fail(Code::kInvalid, "--bwlimit: '{}' is not a rate; write 500K or 10M for bytes a second",
              text);
}

Throttle::Throttle(Env& env, uint64_t bytes_per_second)
    : env_(env), bytes_per_second_(bytes_per_second), free_at_(env.now()) {}

size_t Throttle::step_bytes() const {
  if (bytes_per_second_ == 0) return SIZE_MAX;
  return std::max<size_t>(1, bytes_per_second_ / kStepsPerSecond);
}

Task<> Throttle::pass(size_t bytes) {
  if (bytes_per_second_ == 0) co_return;
  const std::chrono::duration<double> takes(static_cast<double>(bytes) /
                                            static_cast<double>(bytes_per_second_));
  free_at_ = std::max(free_at_, env_.now() - kCreditMax) + std::chrono::ceil<Duration>(takes);
  if (free_at_ > env_.now()) co_await env_.sleep_until(free_at_);
}

}  // namespace dogfs::tool
