#pragma once
// PieceTree: changes ranges of one file, inside one log entry (README.md). It opens only the spans
// (rows of the file's extent tree) that a range touches, and copies those that are shared. Nothing
// here can fail, so the caller makes all checks first. The calls come in this order: resize() and
// replace(), store(), the caller writes the file's row, settle().

#include <map>
#include <memory>
#include <vector>

#include "core/namespace/rules/posix/block_transfer.h"
#include "core/namespace/rules/posix/data_ranges.h"

namespace dogfs::metadata {

class PieceTree {
 public:
  // `keeps_bytes`: the file will at most be extended, so its readers can go on. All references
  // outlive the tree.
  PieceTree(Tables& tables, const EntryContext& entry, FileHandle file, FileRow& row,
            bool keeps_bytes);

  uint64_t length() const { return length_; }
  // The caller records here where the blocks of new data ranges come from.
  BlockTransfer& blocks() { return blocks_; }

  // Truncates the file, or extends it by a hole.
  void resize(uint64_t length);
  // Overwrites the file at `offset` with the data ranges. An offset past the end leaves a hole.
  void replace(uint64_t offset, std::vector<DataRange> data_ranges);

  // Writes the spans, and updates the row's contents and content generation. Returns the ranges
  // that are worth merging. `key` is the encryption key of the new ranges.
  std::vector<FileRange> store(const std::optional<KeyReference>& key);
  void settle(Waste waste);

 private:
  struct Node;
  struct Item {
    DataRange data_range;
    std::unique_ptr<Node> opened = nullptr;  // the child node, once its row has been read
  };
  struct Node {
    FileHandle handle;
    bool owned = false;  // no other file shares this node's row, so it can be overwritten
    std::vector<Item> items;

    bool is_leaf() const {
      return items.empty() || items[0].data_range.piece.kind != PieceKind::kSpan;
    }
  };

  Node read(FileHandle handle, const FileRow& row, bool owned);
  Node& open(const Node& parent, Item& item);
  void splice(Node& node, FileRange range, std::vector<DataRange> data_ranges);
  static void splice_leaf(Node& leaf, FileRange range, std::vector<DataRange> data_ranges);
  void keep_for_pins();
  std::vector<DataRange> flatten(Node& node, uint64_t offset);
  std::vector<DataRange> store_spans(const std::vector<DataRange>& all, FileHandle reused,
                                     uint64_t offset);
  FileHandle new_span();
  void note_row(FileHandle handle, const FileRow& row);
  void note_if_fragmented(std::span<const DataRange> data_ranges, uint64_t offset);

  Tables& tables_;
  const EntryContext& entry_;
  const FileHandle file_;
  FileRow& row_;  // describes the old content until store() is called
  const bool keeps_bytes_;
  uint64_t length_;
  Node root_;
  BlockTransfer blocks_;
  std::map<FileHandle, int64_t> sharers_;  // pending reference-count changes of tree rows
  std::set<FileHandle> taken_apart_;       // unshared tree rows that were loaded for modification
  std::set<FileHandle> written_;
  std::vector<FileRange> crowded_;
};

}  // namespace dogfs::metadata
