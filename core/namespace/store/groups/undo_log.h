#pragma once
// UndoLog: a RowGuard that allows every access, and remembers the earlier value of each written
// row. It guards the store for as long as it lives.

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/namespace/store/groups/row_guard.h"
#include "core/namespace/store/row_store.h"

namespace dogfs::metadata {

class UndoLog : public RowGuard {
 public:
  explicit UndoLog(const RowStore& store) : store_(store) { store_.set_guard(this); }
  ~UndoLog() override { store_.set_guard(nullptr); }
  UndoLog(const UndoLog&) = delete;
  UndoLog& operator=(const UndoLog&) = delete;

  void read(const std::string&) override {}
  void read_first(const KeyInterval&, SlotRange) override {}
  void read_sum(InodeId) override {}
  void read_facts(FileHandle) override {}
  void read_backlog() override {}
  void link(const DentryRow&) override {}
  void count(InodeId) override {}
  void note_allocated_id(uint64_t, Tag) override {}
  void write(const std::string& key, InodeId resized_in) override {
    const auto [known, is_new] = earlier_.try_emplace(key);
    if (resized_in) known->second.resized_in = resized_in;
    if (is_new) known->second.value = store_.tree().find(key);
  }

  struct EarlierRow {
    std::optional<std::string> value;
    InodeId resized_in;
  };
  const std::map<std::string, EarlierRow>& earlier_rows() const { return earlier_; }

  // Stops guarding, and returns the writes with which RowStore::install() restores the rows.
  std::vector<RowWrite> take_undo_log() {
    store_.set_guard(nullptr);
    std::vector<RowWrite> writes;
    writes.reserve(earlier_.size());
    for (auto& [key, before] : earlier_)
      writes.push_back({key, std::move(before.value), before.resized_in});
    return writes;
  }

 private:
  const RowStore& store_;
  std::map<std::string, EarlierRow> earlier_;
};

}  // namespace dogfs::metadata
