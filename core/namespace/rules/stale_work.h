#pragma once
// Background work reads the state, waits, and then commits an entry. The entry's rule must notice
// that its subject has changed meanwhile. These per-thread counters tell the simulator which of
// those checks have ever refused anything (sim/run/runner/gaps.h). No decision depends on them.

#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string_view>

namespace dogfs::metadata {

// Each clause of a check has its own count.
enum class StaleWork : uint8_t {
  kRepairGeneration,
  kRepairPlacement,
  kRepairTarget,
  kOrphanAdopted,
  kOrphanNeeded,
  kDeletionDone,
  kDeletionOrdered,
  kMoveSourceGone,
  kMoveSourceRecoded,
  kMoveSourcePolicy,
  kMovedFile,
  kMovedInlineBytes,
  kConversionEnded,
  kConversionReplaced,
  kHeldBlockFreed,
  kHeldBlockReferred,
  kEncryption,
};
// In the order of StaleWork.
inline constexpr std::string_view kStaleWorkNames[] = {"repair.generation",
                                                       "repair.placement",
                                                       "repair_target",
                                                       "orphan_order.adopted",
                                                       "orphan_order.needed",
                                                       "deletion_order.done",
                                                       "deletion_order.ordered",
                                                       "move_source.gone",
                                                       "move_source.recoded",
                                                       "move_source.policy",
                                                       "moved_file",
                                                       "moved_inline_bytes",
                                                       "conversion_end.ended",
                                                       "conversion_end.replaced",
                                                       "held_block.freed",
                                                       "held_block.referred",
                                                       "encryption"};
static_assert(std::size(kStaleWorkNames) == static_cast<size_t>(StaleWork::kEncryption) + 1);

inline constinit thread_local std::array<uint64_t, std::size(kStaleWorkNames)> stale_work_counts{};

// Returns `has_changed`, and counts the check if that is true.
inline bool is_stale(StaleWork work, bool has_changed) {
  if (has_changed) ++stale_work_counts[static_cast<size_t>(work)];
  return has_changed;
}

}  // namespace dogfs::metadata
