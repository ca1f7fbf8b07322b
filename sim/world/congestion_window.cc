#include "sim/world/congestion_window.h"

#include <algorithm>

namespace dogfs::sim {
namespace {

constexpr uint64_t kKeptAfterLossPercent = 70;
constexpr uint64_t kRenoGrowthPercent = 53;  // window growth per round trip, in percent of a packet
constexpr uint64_t kDelayEndsSlowStartFrom = 16 * kPacketBytes;  // HyStart needs 8 ACKs a round
constexpr uint64_t kGrowthBeforeLossPercent = 5;  // the window's minimum growth per round trip

// CUBIC's window, relative to its size at the last loss: 0.4 packets times the seconds cubed.
int64_t cubic_bytes(Duration from_plateau) {
  const int64_t ms = std::clamp<Duration>(from_plateau, -100s, 100s) / 1ms;
  return ms * ms * ms * int64_t{kPacketBytes} / 2'500'000'000;
}

Duration cubic_time(uint64_t bytes) {
  Duration time{};
  for (Duration step = 64s; step >= 1ms; step /= 2)
    if (cubic_bytes(time + step) < static_cast<int64_t>(bytes)) time += step;
  return time;
}

}  // namespace

void CongestionWindow::note_bytes_in_flight(uint64_t bytes) {
  round_.flight_max = std::max(round_.flight_max, bytes);
}

void CongestionWindow::acknowledge(uint64_t bytes, Instant sent, Instant now) {
  trip_min_ = std::min(trip_min_, now - sent);
  round_.trip_min = std::min(round_.trip_min, now - sent);
  round_.acknowledged += bytes;
  if (sent >= round_.began) end_round(now);
  if (sent < reduced_) return;
  const uint64_t used = std::max(round_.flight_max, last_flight_max_);
  if (bytes_ < threshold_)
    bytes_ = std::max(bytes_, std::min({bytes_ + bytes, 2 * used, threshold_}));
  else if (used + kPacketBytes >= bytes_ * 3 / 4)
    avoid_congestion(bytes, now);
  else
    plateau_at_.reset();
}

// HyStart: ends slow start if queueing delay lasted for a whole round trip. As in Linux, that needs
// enough samples, and happens only once until the next timeout.
void CongestionWindow::end_round(Instant now) {
  const Duration tolerated = std::clamp<Duration>(trip_min_ / 8, 4ms, 16ms);
  if (!delay_found_ && bytes_ < threshold_ && round_.acknowledged >= kDelayEndsSlowStartFrom &&
      round_.trip_min > trip_min_ + tolerated) {
    threshold_ = bytes_;
    delay_found_ = true;
  }
  last_flight_max_ = round_.flight_max;
  round_ = {.began = now};
}

void CongestionWindow::avoid_congestion(uint64_t acknowledged, Instant now) {
  if (!plateau_at_) {
    plateau_ = std::max(plateau_, bytes_);
    plateau_at_ = now + cubic_time(plateau_ - bytes_);
    reno_bytes_ = bytes_;
  }
  reno_bytes_ += acknowledged * kPacketBytes * kRenoGrowthPercent / 100 / bytes_;
  const int64_t cubic =
      static_cast<int64_t>(plateau_) + cubic_bytes(now + trip_min_ - *plateau_at_);
  const auto wanted = static_cast<uint64_t>(std::max(cubic, static_cast<int64_t>(reno_bytes_)));
  const bool has_lost = reduced_ != Instant::min();
  const uint64_t least = has_lost ? bytes_ : bytes_ * (100 + kGrowthBeforeLossPercent) / 100;
  bytes_ += (std::clamp(wanted, least, bytes_ * 3 / 2) - bytes_) * acknowledged / bytes_;
}

void CongestionWindow::lose(Instant sent, Instant now) {
  if (sent < reduced_) return;
  reduced_ = now;
  // CUBIC's fast convergence: a loss below the last maximum yields bandwidth to newer connections.
  plateau_ = bytes_ < plateau_ ? bytes_ * (100 + kKeptAfterLossPercent) / 200 : bytes_;
  plateau_at_.reset();
  bytes_ = threshold_ = std::max(2 * kPacketBytes, bytes_ * kKeptAfterLossPercent / 100);
}

void CongestionWindow::time_out(Instant sent, Instant now) {
  if (bytes_ > kPacketBytes) lose(sent, now);
  bytes_ = kPacketBytes;
  delay_found_ = false;
}

void CongestionWindow::restart(Duration idle, Duration timeout) {
  if (idle <= timeout) return;
  threshold_ = std::max(threshold_, bytes_ * 3 / 4);
  plateau_at_.reset();
  const int64_t halvings = std::min<int64_t>(idle / timeout, 32);
  bytes_ = std::max(bytes_ >> halvings, std::min(bytes_, kInitialBytes));
}

}  // namespace dogfs::sim
