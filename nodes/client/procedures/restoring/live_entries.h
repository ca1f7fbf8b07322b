#pragma once
// LiveEntries: reads the images of one directory's entries from a cluster or a tree snapshot,
// sorted by rank_of(). It holds one page in memory. For administrators; one call at a time.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "nodes/client/client.h"

namespace dogfs::procedures {

class LiveEntries {
 public:
  // May repeat the request for a page. Empty: each page is requested once.
  using Retry = std::function<Task<Result<void>>(std::function<Task<Result<void>>()>)>;
  enum class From : uint8_t { kStart, kHistory };  // kHistory skips the visible names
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

// One entry of the cluster; with a sequence, that noncurrent version. kNotFound.
Task<Result<metadata::ImageFound>> live_entry(nodes::Client& client, std::string path,
                                              uint64_t sequence = 0);

// Nothing: the path does not exist.
Task<Result<std::optional<metadata::ImageFound>>> live_entry_if_any(nodes::Client& client,
                                                                    std::string path);

}  // namespace dogfs::procedures
