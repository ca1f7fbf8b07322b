#pragma once
// BlockSet: an ordered set of block ids. Ids count up within a slot, so 64 neighbours share one
// entry, and the blocks of a large file cost about a byte each.

#include <bit>
#include <cstddef>
#include <cstdint>
#include <map>

#include "core/base/ids.h"

namespace dogfs::metadata {

class BlockSet {
 public:
  void insert(BlockId block) { add(block.value / kBits, bit_of(block)); }
  void insert(const BlockSet& other) {
    for (const auto& [place, bits] : other.words_) add(place, bits);
  }
  // False if the block was not in the set.
  bool erase(BlockId block) {
    const auto word = words_.find(block.value / kBits);
    if (word == words_.end() || (word->second & bit_of(block)) == 0) return false;
    word->second &= ~bit_of(block);
    if (word->second == 0) words_.erase(word);
    --size_;
    return true;
  }
  // Takes the lowest id out; 0 if the set is empty.
  BlockId take() {
    const BlockId block = next({});
    erase(block);
    return block;
  }

  // The lowest id above `after`; 0 if there is none.
  BlockId next(BlockId after) const {
    for (auto word = words_.lower_bound(after.value / kBits); word != words_.end(); ++word) {
      uint64_t bits = word->second;
      if (word->first == after.value / kBits) bits &= ~(bit_of(after) | (bit_of(after) - 1));
      if (bits != 0)
        return BlockId(word->first * kBits + static_cast<uint64_t>(std::countr_zero(bits)));
    }
    return {};
  }
  bool contains(BlockId block) const {
    const auto word = words_.find(block.value / kBits);
    return word != words_.end() && (word->second & bit_of(block)) != 0;
  }
  bool empty() const { return words_.empty(); }
  size_t size() const { return size_; }
  bool operator==(const BlockSet&) const = default;

 private:
  static constexpr uint64_t kBits = 64;

  static uint64_t bit_of(BlockId block) { return uint64_t{1} << block.value % kBits; }
  void add(uint64_t place, uint64_t bits) {
    uint64_t& word = words_[place];
    size_ += static_cast<size_t>(std::popcount(bits & ~word));
    word |= bits;
  }

  std::map<uint64_t, uint64_t> words_;  // bitmaps of 64 ids each; no bitmap is empty
  size_t size_ = 0;
};

}  // namespace dogfs::metadata
