#pragma once
// MapState: the state of one group of the replicated map: a range of keys with their values. Keys
// and values are text. Every write appends to its key's value, so that a lost, repeated or
// reordered write shows.

#include <map>
#include <string>

#include "nodes/metadata/raft/replicated_state.h"

namespace dogfs::nodes {

class MapState final : public ReplicatedState {
 public:
  // The root group begins with all keys. Another group has none until it gets a snapshot.
  enum class Keys : uint8_t { kAll, kNone };
  explicit MapState(Keys keys = Keys::kAll);

  // Applies the command "KEY VALUE", which appends VALUE. Returns the key's new value, or an empty
  // buffer if the key belongs to another group.
  Result<Buffer> apply(LogIndex index, const Buffer& command) override;
  void skip(LogIndex) override {}
  uint64_t digest() const override;
  std::unique_ptr<Frozen> freeze() override;
  std::unique_ptr<Restoring> begin_restore() override;

  // Gives the keys from `key` on to a new group. Its first snapshot has `padding` empty pieces, and
  // so takes as long as that of a large state.
  static Buffer split_command(std::string_view key, GroupId group, uint32_t padding);
  std::optional<Split> take_split() override { return std::exchange(split_, std::nullopt); }
  std::optional<GroupId> unconfirmed_split() const override { return unconfirmed_; }
  Buffer confirmation() const override;

  bool owns(std::string_view key) const { return rows_.first <= key && key < rows_.end; }
  const std::string& first_key() const { return rows_.first; }
  std::string get(const std::string& key) const;

 private:
  struct Rows {
    std::string first;
    std::string end;
    std::map<std::string, std::string> values;
  };
  class FrozenRows;
  class RestoringRows;

  void split(const std::string& key, GroupId group, uint32_t padding);

  Rows rows_;
  uint32_t padding_ = 0;
  std::optional<Split> split_;
  std::optional<GroupId> unconfirmed_;  // a pending split; no snapshot is taken meanwhile
};

}  // namespace dogfs::nodes
