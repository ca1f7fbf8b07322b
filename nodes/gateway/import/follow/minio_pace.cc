#include "nodes/gateway/import/follow/minio_pace.h"

#include <algorithm>
#include <utility>

namespace dogfs::nodes {
namespace {

// MinIO sends an event after its answer to the writer.
constexpr Duration kMinioEventDelay = 500ms;
// Shorter than the pause between two pings of any release.
constexpr Duration kLonePingPause = 300ms;
// A record that arrives this much later than the quickest records has waited in a backlog.
constexpr Duration kLateRecordAge = 3s;
// MinIO drops events without a word when its queue for a reader is full.
constexpr uint64_t kLateRecordsPerLoss = 256;
// Its clock may be slower than this machine's by one part in so many.
constexpr int kMinioClockDrift = 5000;

}  // namespace

void MinioPace::hear_record(std::optional<WallTime> made, Instant now) {
  Duration passed = (now - std::exchange(heard_, now)) / kMinioClockDrift;
  if (made && newest_ && *made > *newest_)
    passed += std::min<Duration>(Duration(made->nanoseconds - newest_->nanoseconds), 24h);
  if (made) newest_ = std::max(newest_.value_or(*made), *made);
  dated_ = made ? std::clamp(dated_ + passed, fresh_, now) : now;
  lone_ping_.reset();
  if (now - dated_ < kLateRecordAge)
    end_backlog();
  else if (++late_records_ % kLateRecordsPerLoss == 0)
    suspects_loss_ = true;
}

// A stalled connection also delivers a ping after a pause, but the next line follows at once.
void MinioPace::hear_ping(Instant now) {
  const bool is_lone = now - std::exchange(heard_, now) >= kLonePingPause;
  if (is_lone && lone_ping_) {
    fresh_ = *lone_ping_;
    end_backlog();
  }
  lone_ping_ = is_lone ? std::optional(now) : std::nullopt;
}

void MinioPace::end_backlog() {
  suspects_loss_ = std::exchange(late_records_, 0) >= kLateRecordsPerLoss || suspects_loss_;
}

Instant MinioPace::through() const { return std::max(fresh_, dated_) - kMinioEventDelay; }

bool MinioPace::take_suspected_loss() { return std::exchange(suspects_loss_, false); }

}  // namespace dogfs::nodes
