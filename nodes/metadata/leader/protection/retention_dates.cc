#include "nodes/metadata/leader/protection/retention_dates.h"

#include <chrono>

#include "core/namespace/rules/objects/locks.h"
#include "core/namespace/store/access/features.h"

namespace dogfs::nodes {

static constexpr size_t kRedatedPerEntry = 16;

Duration RetentionDates::clock_offset() const {
  return Duration(group_.time().nanoseconds) - env_.now().time_since_epoch();
}

void RetentionDates::watch_clock() {
  if (offset_ &&
      std::chrono::abs(clock_offset() - *offset_) / 1s > metadata::kRedatingStepSeconds / 2)
    offset_.reset();
}

// A clock may be wrong only between two turns, so it is also read when files are written.
void RetentionDates::row_changed(const metadata::key::Parsed& key, std::string_view /*value*/,
                                 int sign) {
  if (sign > 0 && key.tag == metadata::Tag::kFile && in_term()) watch_clock();
}

Task<> RetentionDates::turn(Term /*term*/) {
  const metadata::Tables& tables = current().tables();
  if (!fixes_protection(tables) || tables.settings().importing || !group_.trusted_time()) co_return;
  watch_clock();
  if (!offset_) {
    offset_ = clock_offset();
    visited_.emplace();
  }
  if (!visited_) co_return;
  const metadata::Retentions& running = tables.local().usage().retentions();
  const auto visited_before = visited_;
  const WallTime now = group_.time();
  metadata::RedateRetentions wrong;
  auto next = running.upper_bound(*visited_);
  for (const auto budget = group_.budget();
       next != running.end() && budget.left() && wrong.files.size() < kRedatedPerEntry; ++next) {
    visited_ = next->first;
    if (corrected_retention_date(tables, *tables.file(visited_->second), now))
      wrong.files.push_back(visited_->second);
  }
  if (next == running.end()) visited_.reset();
  if (!wrong.files.empty() && !co_await current().propose(std::move(wrong)))
    visited_ = visited_before;
  else if (visited_)
    continue_soon();
}

}  // namespace dogfs::nodes
