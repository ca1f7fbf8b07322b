#pragma once
// Leaf: the packed rows of one leaf of a BTree, ascending, in one string. A row is
//
//   number shared | number suffix length | number value length | suffix | value
//
// with LEB128 numbers; its key is the first `shared` bytes of the key before (0 in the first row),
// then the suffix. `shared` is as long as it can be, so equal rows have equal bytes.
//
// A value with one owner, the tree's node. Offsets are of the beginning of a row, or of the end.

#include <cstdint>
#include <string>
#include <string_view>

namespace dogfs::metadata::btree {

class Leaf {
 public:
  struct Row {
    size_t shared = 0;
    std::string_view suffix;
    std::string_view value;
    size_t end = 0;  // offset of the next row
  };
  // The position of a key, or the position at which it would be inserted.
  struct Place {
    size_t offset = 0;       // offset of the first row that is not below the key
    bool equal = false;      // the row at `offset` has exactly this key
    size_t shared = 0;       // bytes that the key has in common with the row before
    size_t next_shared = 0;  // bytes that the key has in common with the row at `offset`, if any
  };

  // A search hint: a known row, at which a search for the same or a later key can begin.
  struct Mark {
    size_t begin = 0;
    size_t end = 0;  // 0: there is no hint
    std::string key;
  };

  size_t bytes() const { return rows_.size(); }
  bool empty() const { return rows_.empty(); }
  Row row(size_t offset) const;
  Place find(std::string_view key, const Mark& mark) const;
  // The key of the row at a place that find(key) gave; it must not be the end.
  std::string key_at(const Place& place, std::string_view key) const;

  void insert(const Place& place, std::string_view key, std::string_view value);
  void replace(const Place& place, std::string_view value);
  // Adjusts `mark`, so that it still points to the same row.
  void erase(const Place& place, Mark& mark);

  // Splits before the row at `offset`, which is neither the first row nor the end, and returns the
  // right part. `bound` becomes the shortest key above all rows kept and not above any returned.
  Leaf split(size_t offset, std::string& bound);
  // The offset of the row just after the middle, never 0 or the end. Needs at least two rows.
  size_t middle() const;
  void append(const Leaf& right);

 private:
  void splice(size_t offset, size_t old_size, size_t shared, std::string_view suffix,
              std::string_view value);
  std::string last_key() const;

  std::string rows_;
};

}  // namespace dogfs::metadata::btree
