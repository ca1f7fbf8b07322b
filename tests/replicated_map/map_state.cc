#include "tests/replicated_map/map_state.h"

#include <sstream>

#include "core/base/coding.h"
#include "core/base/digest.h"

namespace dogfs::nodes {

// A snapshot of the map. Its first piece has the key range, and each later piece one key and value.
class MapState::FrozenRows final : public Frozen {
 public:
  FrozenRows(Rows rows, uint32_t padding) : rows_(std::move(rows)), padding_(padding) {}
  std::optional<std::string> next_piece(size_t /*bytes_max*/) override {
    if (!std::exchange(range_given_, true)) return piece_of(rows_.first, rows_.end);
    if (padding_ > 0) {
      --padding_;
      return "";
    }
    if (rows_.values.empty()) return std::nullopt;
    const auto row = rows_.values.extract(rows_.values.begin());
    return piece_of(row.key(), row.mapped());
  }

 private:
  static std::string piece_of(std::string_view first, std::string_view second) {
    Encoder out;
    out.text(first).text(second);
    return std::move(out).take();
  }

  Rows rows_;
  uint32_t padding_;
  bool range_given_ = false;
};

class MapState::RestoringRows final : public Restoring {
 public:
  explicit RestoringRows(MapState& state) : state_(state) {}
  Result<void> add(std::string_view piece) override {
    if (piece.empty()) return {};
    Decoder in(piece);
    const std::string first(in.text());
    const std::string second(in.text());
    if (!in.at_end()) return fail(Code::kCorrupt, "a piece of a map snapshot is damaged");
    if (std::exchange(range_taken_, true))
      rows_.values[first] = second;
    else
      rows_ = {.first = first, .end = second, .values = {}};
    return {};
  }
  Result<void> complete() override {
    if (!range_taken_) return fail(Code::kCorrupt, "a map snapshot without a range");
    return {};
  }
  Result<void> finish() override {
    std::swap(state_.rows_, rows_);
    state_.unconfirmed_.reset();
    return {};
  }

 private:
  MapState& state_;
  Rows rows_;
  bool range_taken_ = false;
};

MapState::MapState(Keys keys) {
  if (keys == Keys::kAll) rows_.end = "~";  // sorts after all keys of the tests
}

Buffer MapState::split_command(std::string_view key, GroupId group, uint32_t padding) {
  return Buffer::take(fmt::format("/split {} {} {}", key, group.value, padding));
}

Buffer MapState::confirmation() const {
  return Buffer::take(fmt::format("/confirm {}", unconfirmed_.value_or(kRootGroup).value));
}

Result<Buffer> MapState::apply(LogIndex /*index*/, const Buffer& command) {
  std::istringstream words{std::string(command.text())};
  std::string first;
  std::string second;
  if (!(words >> first >> second)) return fail(Code::kUnsupported, "no such command");
  if (first == "/split") {
    GroupId group;
    uint32_t padding = 0;
    words >> group.value >> padding;
    split(second, group, padding);
  } else if (first == "/confirm") {
    if (command.text() == confirmation().text()) unconfirmed_.reset();
  } else if (owns(first)) {
    return Buffer::copy(rows_.values[first] += second);
  }
  return Buffer();
}

void MapState::split(const std::string& key, GroupId group, uint32_t padding) {
  if (unconfirmed_ || !owns(key) || key == rows_.first) return;
  const auto moved = rows_.values.lower_bound(key);
  auto part = std::make_unique<MapState>();
  part->rows_ = {
      .first = key, .end = std::exchange(rows_.end, key), .values = {moved, rows_.values.end()}};
  part->padding_ = padding;
  rows_.values.erase(moved, rows_.values.end());
  split_ = Split{.group = group, .state = std::move(part)};
  unconfirmed_ = group;
}

uint64_t MapState::digest() const {
  Digest digest;
  digest.add(rows_.first).add(rows_.end);
  for (const auto& [key, value] : rows_.values) digest.add(key).add(value);
  return digest.value();
}

std::unique_ptr<ReplicatedState::Frozen> MapState::freeze() {
  return std::make_unique<FrozenRows>(rows_, padding_);
}

std::unique_ptr<ReplicatedState::Restoring> MapState::begin_restore() {
  return std::make_unique<RestoringRows>(*this);
}

std::string MapState::get(const std::string& key) const {
  const auto found = rows_.values.find(key);
  return found == rows_.values.end() ? "" : found->second;
}

}  // namespace dogfs::nodes
