#pragma once
// UnconvertedSet: the ids of the files or blocks that a conversion still waits for. A full pass
// visits everything and fills the set. Later passes visit only its members, until all are
// converted. Then a full pass looks for data that got another id meanwhile, as by a copy. The
// number of these cycles is bounded, so clients that keep adding files cannot keep a conversion
// running.

#include <cstddef>
#include <cstdint>
#include <set>
#include <span>

namespace dogfs::nodes {

class UnconvertedSet {
 public:
  static constexpr size_t kIdsMax = 65'536;  // with more unconverted ids, the passes stay full
  static constexpr uint32_t kCyclesMax = 3;

  // Whether this pass visits the item with these ids. They leave the set, unless add() follows.
  bool take(std::span<const uint64_t> ids);
  void add(std::span<const uint64_t> ids);

  enum class Next : uint8_t { kWait, kPassNow, kEnd };
  // Says what follows the pass that has just ended.
  Next end_pass();

 private:
  std::set<uint64_t> ids_;
  uint32_t cycles_ = 0;
  bool is_full_pass_ = true;
  bool found_work_ = false;  // in this pass
  bool overflowed_ = false;
};

}  // namespace dogfs::nodes
