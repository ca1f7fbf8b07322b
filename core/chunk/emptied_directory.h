#pragma once
// A running server has its files open and their names in memory, so it does not notice by itself
// when somebody empties its data directory. So it periodically checks that the identity file
// exists.

#include <algorithm>
#include <string>

#include "core/base/time.h"
#include "core/env/disk.h"
#include "core/env/task.h"

namespace dogfs::chunk {

inline constexpr Duration kLookForIdentityEvery = 5s;

// Whether the identity file is gone. Returns false on a disk error, which other checks handle.
inline Task<bool> was_emptied(Disk& disk, std::string directory) {
  const auto entries = co_await disk.list(std::move(directory));
  if (!entries) co_return entries.error().is(Code::kNotFound);
  co_return std::ranges::none_of(
      *entries, [](const DirectoryEntry& entry) { return entry.name.starts_with("identity"); });
}

}  // namespace dogfs::chunk
