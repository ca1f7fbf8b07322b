#pragma once
// LiveEntries: reads the full metadata (images) of one directory's entries from a cluster or a tree
// snapshot, sorted by rank_of(). It holds one page in memory. For administrators; one call at a
// time.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "nodes/client/client.h"

namespace dogfs::procedures {

class LiveEntries {
 public:
  // A wrapper that retries the request for a page. If empty, each page is requested once.
  using Retry = std::function<Task<Result<void>>(std::function<Task<Result<void>>()>)>;
  enum class From : uint8_t { kStart, kHistory };  // kHistory starts at the noncurrent versions
  // A directory whose path exceeds the limits needs `id`, which its entry has in `file.file`.
  LiveEntries(nodes::Client& client, Retry retry, std::string path, From from = From::kStart,
              InodeId id = {});
  // The next entry, or null at the end. kNotFound: there is no such directory.
  Task<Result<const metadata::ImageFound*>> peek();
  metadata::ImageFound take();

 private:
  Task<Result<void>> fetch();
  Task<Result<metadata::Listing>> list();
  Task<Result<metadata::Listing>> switch_to_listing_by_id();
  Task<> complete(metadata::ImageFound& entry, Result<void>& outcome);

  nodes::Client& client_;
  const Retry retry_;
  const std::string path_;
  metadata::ListQuery query_;
  bool more_ = true;
  std::vector<metadata::ImageFound> page_;  // the next entry is last
};

// Reads the entry at `path` or, if `sequence` is not 0, that noncurrent version of it. kNotFound.
Task<Result<metadata::ImageFound>> live_entry(nodes::Client& client, std::string path,
                                              uint64_t sequence = 0);

// Like live_entry(), but returns nothing if the path does not exist.
Task<Result<std::optional<metadata::ImageFound>>> live_entry_if_any(nodes::Client& client,
                                                                    std::string path);

}  // namespace dogfs::procedures
