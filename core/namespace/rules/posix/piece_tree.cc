#include "core/namespace/rules/posix/piece_tree.h"

#include <algorithm>

#include "core/namespace/rules/posix/spans.h"
#include "core/namespace/store/access/id_allocation.h"

namespace dogfs::metadata {
namespace {

// A row is split into parts that are three-quarters full, so that they can grow.
constexpr size_t kPiecesAfterSplit = limits::kPiecesPerRow * 3 / 4;
// Runs of this many pieces below this mean length are defragmented, leaving at most 256 per 4 MiB.
constexpr size_t kCrowdedPiecesMin = 24;
constexpr uint64_t kCrowdedPieceBytes = 16 * limits::kKiB;

DataRange hole_of(uint64_t length) { return {{.kind = PieceKind::kHole, .length = length}}; }

// A small file stays in its inode, with zeros in place of holes.
void fill_inline_holes(std::vector<DataRange>& data_ranges, uint64_t inline_bytes) {
  const auto is_text = [](const DataRange& one) {
    return !one.content.empty() && !one.piece.sealed;
  };
  const auto fits = [&](const DataRange& one) {
    return is_text(one) || one.piece.kind == PieceKind::kHole;
  };
  if (length_of(data_ranges) > inline_bytes || !std::ranges::all_of(data_ranges, fits) ||
      std::ranges::none_of(data_ranges, is_text))
    return;
  std::string content;
  for (const DataRange& one : data_ranges)
    is_text(one) ? content.append(one.content) : content.append(one.length(), '\0');
  data_ranges = {{{.kind = PieceKind::kInline, .length = content.size()}, content}};
}

}  // namespace

PieceTree::PieceTree(Tables& tables, const EntryContext& entry, FileHandle file, FileRow& row,
                     bool keeps_bytes)
    : tables_(tables),
      entry_(entry),
      file_(file),
      row_(row),
      keeps_bytes_(keeps_bytes),
      length_(row.length()) {
  root_ = read(file, row, true);
  // Preserve the old content for pinned readers first, so the rows they share are copied later.
  if (!keeps_bytes) keep_for_pins();
}

PieceTree::Node PieceTree::read(FileHandle handle, const FileRow& row, bool owned) {
  Node node{handle, owned, {}};
  for (DataRange& data_range : data_ranges_of(row)) node.items.push_back({std::move(data_range)});
  if (!owned) {
    blocks_.lends(handle, row.extents);
    return node;
  }
  blocks_.note_previous_extents(handle, row.extents);
  for (const FileHandle span : row.spans()) --sharers_[span];
  return node;
}

PieceTree::Node& PieceTree::open(const Node& parent, Item& item) {
  if (item.opened) return *item.opened;
  const FileHandle span = item.data_range.piece.span;
  const FileRow row = *tables_.file(span);
  const bool owned = parent.owned && row.posix.sharers == 1;
  if (owned) taken_apart_.insert(span);
  item.opened = std::make_unique<Node>(read(span, row, owned));
  return *item.opened;
}

void PieceTree::keep_for_pins() {
  std::vector<HeldBytes>& held = row_.posix.held;
  if (held.empty() || held.back().cuts != row_.cuts) return;
  const FileRow kept{.state = FileState::kSpan,
                     .policy = row_.policy,
                     .extents = row_.extents,
                     .content = row_.content,
                     .cell_bytes = row_.cell_bytes,
                     .segments = row_.segments,
                     .pieces = row_.pieces,
                     .posix = {.sharers = 1}};
  held.back().span = new_span();
  tables_.put(held.back().span, kept);
  note_row(held.back().span, kept);
  root_.owned = false;
}

void PieceTree::resize(uint64_t length) {
  if (length < length_) splice(root_, {length, length_ - length}, {});
  if (length > length_) splice(root_, {length_, 0}, {hole_of(length - length_)});
  length_ = length;
}

void PieceTree::replace(uint64_t offset, std::vector<DataRange> data_ranges) {
  if (offset > length_) resize(offset);
  const uint64_t end = offset + length_of(data_ranges);
  splice(root_, {offset, std::min(end, length_) - offset}, std::move(data_ranges));
  length_ = std::max(length_, end);
}

// Replaces `range` in the subtree. The first overlapping child gets the new data, and children
// wholly inside the range are dropped without being read.
void PieceTree::splice(Node& node, FileRange range, std::vector<DataRange> data_ranges) {
  if (node.is_leaf()) return splice_leaf(node, range, std::move(data_ranges));
  auto at = node.items.begin();
  for (; range.offset >= at->data_range.length() && at + 1 != node.items.end(); ++at)
    range.offset -= at->data_range.length();
  do {
    uint64_t& length = at->data_range.piece.length;
    const uint64_t cut = std::min(range.length, length - range.offset);
    const uint64_t left = length - cut + length_of(data_ranges);
    if (left == 0) {
      at = node.items.erase(at);
    } else {
      splice(open(node, *at), {range.offset, cut}, std::exchange(data_ranges, {}));
      length = left;
      ++at;
    }
    range = {0, range.length - cut};
  } while (range.length > 0);
}

void PieceTree::splice_leaf(Node& leaf, FileRange range, std::vector<DataRange> data_ranges) {
  std::vector<Item>& items = leaf.items;
  // Splits an item if needed, and returns the index of the item that begins at `offset`.
  const auto split_at = [&items](uint64_t offset) {
    auto at = items.begin();
    for (; at != items.end() && offset >= at->data_range.length(); ++at)
      offset -= at->data_range.length();
    if (offset == 0) return at - items.begin();
    Item rest{at->data_range.part(offset, at->data_range.length() - offset)};
    at->data_range = at->data_range.part(0, offset);
    at = items.insert(at + 1, std::move(rest));
    return at - items.begin();
  };
  const ptrdiff_t first = split_at(range.offset);
  const ptrdiff_t last = split_at(range.end());
  std::vector<Item> added;
  added.reserve(data_ranges.size());
  for (DataRange& data_range : data_ranges) added.push_back({std::move(data_range)});
  const auto place = items.erase(items.begin() + first, items.begin() + last);
  items.insert(place, std::make_move_iterator(added.begin()), std::make_move_iterator(added.end()));
}

FileHandle PieceTree::new_span() {
  return {file_.home, allocate_inode(tables_, slot_of(file_.file))};
}

void PieceTree::note_row(FileHandle handle, const FileRow& row) {
  written_.insert(handle);
  blocks_.has(handle, row.extents);
  for (const FileHandle span : row.spans()) ++sharers_[span];
}

void PieceTree::note_if_fragmented(std::span<const DataRange> data_ranges, uint64_t offset) {
  const uint64_t length = length_of(data_ranges);
  if (data_ranges.size() >= kCrowdedPiecesMin && length / data_ranges.size() < kCrowdedPieceBytes &&
      data_ranges.front().piece.kind != PieceKind::kSpan &&
      crowded_.size() < limits::kRangesPerWrite)
    crowded_.push_back({offset, length});
}

// Writes back the node's loaded children, and returns the node's new list of data ranges.
std::vector<DataRange> PieceTree::flatten(Node& node, uint64_t offset) {
  std::vector<DataRange> out;
  for (Item& item : node.items) {
    const uint64_t begin = std::exchange(offset, offset + item.data_range.length());
    if (!item.opened) {
      append_data_range(out, std::move(item.data_range));
      continue;
    }
    const FileHandle reused = item.opened->owned ? item.opened->handle : FileHandle();
    std::ranges::move(store_spans(flatten(*item.opened, begin), reused, begin),
                      std::back_inserter(out));
  }
  return out;
}

// Writes the data ranges into one tree row, or into several rows of about equal size.
std::vector<DataRange> PieceTree::store_spans(const std::vector<DataRange>& all, FileHandle reused,
                                              uint64_t offset) {
  const size_t weight = weight_of(all);
  const size_t parts = weight <= limits::kPiecesPerRow ? 1 : weight / kPiecesAfterSplit + 1;
  const size_t part_weight = (weight + parts - 1) / parts;
  std::vector<DataRange> spans;
  for (std::span<const DataRange> left = all; !left.empty();) {
    size_t count = 0;
    for (size_t taken = 0; count < left.size() && taken < part_weight; ++count)
      taken += left[count].weight();
    while (count > 1 && !fit_one_row(left.first(count))) --count;
    FileRow row{.state = FileState::kSpan, .policy = row_.policy, .posix = {.sharers = 1}};
    store_pieces(row, left.first(count));
    note_if_fragmented(left.first(count), offset);
    Piece piece{.kind = PieceKind::kSpan,
                .length = row.length(),
                .span = reused.file ? std::exchange(reused, {}) : new_span(),
                .span_data_bytes = row.data_bytes()};
    for (const Piece& below : row.pieces) piece.span_plain_bytes += below.plain_bytes();
    tables_.put(piece.span, row);
    note_row(piece.span, row);
    spans.push_back({piece});
    offset += piece.length;
    left = left.subspan(count);
  }
  return spans;
}

// Readers of a plain extent list rely on stored offsets. So the content generation also rises when
// only those change: when the row changes its form, or when encrypted pieces are merged.
std::vector<FileRange> PieceTree::store(const std::optional<KeyReference>& key) {
  while (root_.items.size() == 1 && !root_.is_leaf()) {
    Node only = std::move(open(root_, root_.items.front()));
    root_ = std::move(only);
  }
  std::vector<DataRange> all = flatten(root_, 0);
  fill_inline_holes(all, tables_.settings().inline_bytes_accepted());
  const bool had_pieces = !row_.pieces.empty();
  FileRow next;
  const bool whole = !(had_pieces && keeps_bytes_) && store_whole(next, all);
  if (whole || fit_one_row(all)) note_if_fragmented(all, 0);
  while (!whole && !fit_one_row(all)) all = store_spans(all, {}, 0);
  if (!whole) store_pieces(next, all);

  const bool had_bytes = row_.length() > 0;
  const bool head_stays =
      row_.extents.empty() ? next.content.starts_with(row_.content) : next.content == row_.content;
  const bool offsets_stay =
      had_pieces || !had_bytes ||
      (whole && next.segments.size() >= row_.segments.size() &&
       next.segments.empty() == row_.segments.empty() && head_stays &&
       std::ranges::equal(row_.segments, std::span(next.segments).first(row_.segments.size())));
  if (keeps_bytes_ && !offsets_stay) keep_for_pins();
  if (!keeps_bytes_ || !offsets_stay) ++row_.cuts;

  const bool has_plain =
      std::ranges::any_of(all, [](auto& one) { return one.piece.plain_bytes(); });
  if (next.segments.empty() && !has_plain) {
    const auto sealed = std::ranges::find_if(all, [](auto& one) { return !!one.piece.sealed; });
    auto named = sealed != all.end() ? sealed->piece.sealed->key : key;
    if (!row_.segments.empty()) named = row_.segments.front().key;
    if (named) next.segments = {{.key = *std::move(named)}};
  }
  row_.content = std::move(next.content);
  row_.extents = std::move(next.extents);
  row_.segments = std::move(next.segments);
  row_.pieces = std::move(next.pieces);
  note_row(file_, row_);
  return std::move(crowded_);
}

void PieceTree::settle(Waste waste) {
  for (const FileHandle span : taken_apart_)
    if (!written_.contains(span)) tables_.erase(key::file(span));
  blocks_.settle(tables_, entry_, waste);
  for (const auto& [span, change] : sharers_)
    if (change != 0 && !written_.contains(span) && !taken_apart_.contains(span))
      add_sharers(tables_, entry_, span, change);
}

}  // namespace dogfs::metadata
