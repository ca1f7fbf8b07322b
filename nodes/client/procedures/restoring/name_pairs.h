#pragma once
// NamePairs: compares a saved directory with a present directory, name by name. It holds one page
// of each side. The client and the listing outlive it; one call at a time.

#include <optional>
#include <string>
#include <utility>

#include "core/namespace/api/images/entry_order.h"
#include "nodes/client/procedures/deep_directories.h"
#include "nodes/client/procedures/paths.h"
#include "nodes/client/procedures/restoring/live_entries.h"
#include "nodes/client/procedures/restoring/saved_entry.h"

namespace dogfs::procedures {

// The entries of a directory in a snapshot or a backup, sorted by rank_of().
class SavedListing {
 public:
  virtual ~SavedListing() = default;
  virtual Task<Result<const SavedEntry*>> peek() = 0;  // null at the end
  virtual SavedEntry take() = 0;
};

// One name with its entry in the snapshot or backup, its entry in the target, or both.
struct NamePair {
  std::string path;  // the entry's path in the restore's target
  std::optional<SavedEntry> saved = {};
  std::optional<metadata::ImageFound> present = {};

  bool saves_directory() const { return saved && saved->image.is_directory; }
  bool saves_file() const { return saved && !saved->image.is_directory; }
  bool has_directory() const { return present && present->image.is_directory; }
  bool has_file() const { return present && !present->image.is_directory; }
  const metadata::EntryImage* saved_image() const { return saved ? &saved->image : nullptr; }
  // The target's entry. Null if it is missing, or only one of the two sides is a directory.
  const metadata::EntryImage* present_image() const {
    return present && (!saved || saves_directory() == has_directory()) ? &present->image : nullptr;
  }
};

struct NamePairsOptions {
  bool history = false;   // compare noncurrent versions, and directories with only those
  bool new_names = true;  // also return the names that exist only in the target
  LiveEntries::Retry retry = {};
};

class NamePairs {
 public:
  NamePairs(SavedListing& saved, nodes::Client& client, const NamePair& directory,
            NamePairsOptions options)
      : saved_(saved),
        path_(directory.path),
        options_(std::move(options)),
        present_(client, options_.retry, path_,
                 options_.history ? LiveEntries::From::kHistory : LiveEntries::From::kStart,
                 directory.has_directory() ? directory.present->file.file : InodeId()),
        is_present_(directory.has_directory() || !exceeds_path_limits(path_)) {}

  // Returns the next name, or nothing at the end. The caller may change the entries that were
  // already returned, and may continue after an error of the snapshot's or backup's reader.
  Task<Result<std::optional<NamePair>>> next() {
    for (;;) {
      CO_TRY(saved, co_await saved_.peek());
      const bool is_saved = saved != nullptr && metadata::is_history(*saved) == options_.history;
      if (!is_saved && !options_.new_names) co_return std::nullopt;
      CO_TRY(present, co_await peek_present());
      if (!is_saved && !is_present_) co_return std::nullopt;
      using metadata::rank_of;
      const bool takes_saved = is_saved && (!is_present_ || rank_of(*saved) <= rank_of(*present));
      const bool takes_present = is_present_ && (!is_saved || rank_of(*present) <= rank_of(*saved));
      NamePair pair{path_below(path_, takes_saved ? saved->name : present->name)};
      if (takes_saved) pair.saved = saved_.take();
      if (takes_present) pair.present = present_.take();
      if (takes_saved || options_.new_names) co_return std::move(pair);
    }
  }

 private:
  // A missing directory counts as empty.
  Task<Result<const metadata::ImageFound*>> peek_present() {
    if (!is_present_) co_return nullptr;
    const auto listed = co_await present_.peek();
    const metadata::ImageFound* entry = listed.value_or(nullptr);
    is_present_ = entry != nullptr && metadata::is_history(*entry) == options_.history;
    if (!listed && !listed.error().is(Code::kNotFound)) co_return fail(listed.error());
    co_return entry;
  }

  SavedListing& saved_;
  const std::string path_;
  const NamePairsOptions options_;
  LiveEntries present_;
  bool is_present_;  // the target directory may have more entries
};

}  // namespace dogfs::procedures
