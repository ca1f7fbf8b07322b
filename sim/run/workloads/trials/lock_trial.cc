// The arithmetic of byte-range locks, against a model that keeps a lock type for each byte.

#include <algorithm>
#include <array>
#include <vector>

#include "core/namespace/api/posix/lock_ranges.h"
#include "sim/run/workloads/trials/trial_metadata.h"
#include "sim/run/workloads/trials/trials.h"

namespace dogfs::sim {
namespace {

class LockTrial {
 public:
  explicit LockTrial(Random& random) : random_(random) {
    for (size_t& owner : active_) owner = random.below(kOwners);
  }

  Result<> step(Tally& tally) {
    const size_t owner = active_.at(random_.below(active_.size()));
    const size_t first = random_.below(kCells);
    const size_t last = random_.between(first, std::min(first + random_.below(9), kCells - 1));
    const Lock wanted = lock_of(owner, static_cast<Type>(random_.below(3)), first, last);
    const bool conflicts = is_in_conflict(owner, wanted.type, first, last);
    if (conflicts != metadata::conflicting_lock(locks_, wanted).has_value())
      return disagreement("{} finds {} conflict with{}", text_of(wanted), conflicts ? "no" : "a",
                          text_of(locks_));
    auto& cells = model_.at(owner);
    const bool covered = std::all_of(cells.begin() + first, cells.begin() + last + 1,
                                     [&](Type held) { return held >= wanted.type; });
    if (wanted.type != Type::kUnlocked && covered != metadata::locks_cover(held_by(owner), wanted))
      return disagreement("{} counts as {} by{}", text_of(wanted),
                          covered ? "not covered" : "covered", text_of(locks_));
    if (conflicts) return {};
    ++tally["trials.locks"];
    std::fill(cells.begin() + first, cells.begin() + last + 1, wanted.type);
    const std::vector<Lock> before = std::exchange(locks_, metadata::with_lock(locks_, wanted));
    for (const size_t each : active_)
      if (held_by(each) != runs_of(each))
        return disagreement("{} turns{} into{}", text_of(wanted), text_of(before), text_of(locks_));
    return {};
  }

 private:
  using Lock = metadata::FileLock;
  using Type = metadata::LockType;
  // An owner's bits are its claim, its number, and whether it uses flock(2).
  static constexpr size_t kOwners = 8;
  // A cell is one byte, but the last cell reaches to the end of any file.
  static constexpr size_t kCells = 12;

  static bool uses_flock(size_t owner) { return owner >= 4; }

  static Lock lock_of(size_t owner, Type type, size_t first, size_t last) {
    return {.claim = InodeId(1 + owner % 2),
            .owner = owner / 2 % 2,
            .whole = uses_flock(owner),
            .type = type,
            .first = first,
            .last = last == kCells - 1 ? UINT64_MAX : last};
  }

  static std::string text_of(const Lock& lock) {
    constexpr std::array kTypes{"unlock", "shared", "exclusive"};
    return fmt::format("({} {}..{} of {}.{}{})", kTypes.at(std::to_underlying(lock.type)),
                       lock.first, lock.last, lock.claim, lock.owner, lock.whole ? ", flock" : "");
  }

  static std::string text_of(const std::vector<Lock>& locks) {
    std::string text;
    for (const Lock& lock : locks) text += ' ' + text_of(lock);
    return locks.empty() ? " no locks" : text;
  }

  bool is_in_conflict(size_t owner, Type type, size_t first, size_t last) const {
    for (size_t other = 0; other < kOwners; ++other) {
      if (other == owner || uses_flock(other) != uses_flock(owner)) continue;
      for (size_t cell = first; cell <= last; ++cell) {
        const Type held = model_.at(other).at(cell);
        if (held != Type::kUnlocked && type != Type::kUnlocked &&
            (held == Type::kExclusive || type == Type::kExclusive))
          return true;
      }
    }
    return false;
  }

  // The owner's locks in the product, by their first bytes.
  std::vector<Lock> held_by(size_t owner) const {
    const Lock own = lock_of(owner, Type::kShared, 0, 0);
    std::vector<Lock> held;
    for (const Lock& lock : locks_)
      if (lock.claim == own.claim && lock.owner == own.owner && lock.whole == own.whole)
        held.push_back(lock);
    std::ranges::sort(held, {}, &Lock::first);
    return held;
  }

  // The owner's locks in the model: the longest runs of one type.
  std::vector<Lock> runs_of(size_t owner) const {
    const auto& cells = model_.at(owner);
    std::vector<Lock> runs;
    for (size_t first = 0, end = 0; first < kCells; first = end) {
      while (end < kCells && cells.at(end) == cells.at(first)) ++end;
      if (cells.at(first) != Type::kUnlocked)
        runs.push_back(lock_of(owner, cells.at(first), first, end - 1));
    }
    return runs;
  }

  Random& random_;
  std::array<size_t, 3> active_{};
  std::array<std::array<Type, kCells>, kOwners> model_{};
  std::vector<Lock> locks_;
};

}  // namespace

Result<> try_lock_ranges(Random& random, Tally& tally) {
  for (int file = 0; file < 4; ++file) {
    LockTrial trial(random);
    for (int step = 0; step < 40; ++step) TRY_VOID(trial.step(tally));
  }
  return {};
}

}  // namespace dogfs::sim
