#pragma once
// MemoryBudget: the memory that the requests of a gateway may hold together. A request takes its
// share before it moves bytes, and waits in line while there is none. Large shares leave a part
// free, so that small requests never wait behind transfers. Owned by the HttpServer; one thread.

#include <list>

#include "core/base/error.h"
#include "core/base/limits.h"
#include "core/env/event.h"

namespace dogfs::nodes {

// What one upload, download or listing holds at most while it runs.
inline constexpr uint64_t kUploadMemory = 10 * limits::kMiB;
inline constexpr uint64_t kDownloadMemory = 5 * limits::kMiB;
inline constexpr uint64_t kListingMemory = 4 * limits::kMiB;
// So a page of a listing ends early when its keys have so many bytes in XML.
inline constexpr uint64_t kListedKeyBytesMax = kListingMemory / 8;

class MemoryBudget {
 public:
  MemoryBudget(Env& env, uint64_t bytes) : env_(env), bytes_(bytes) {}

  // Of one request; given back when it ends. The budget outlives it.
  class Share {
   public:
    explicit Share(MemoryBudget& budget) : budget_(budget), turn_(budget.env_) {}
    ~Share();
    Share(const Share&) = delete;
    Share& operator=(const Share&) = delete;

    // Grows to so many bytes. Only an empty share waits, or two could wait for each other.
    // Anonymous requests wait behind all others. kUnavailable: it waited too long.
    Task<Result<void>> reserve(uint64_t bytes, bool anonymous);
    // So many more, if the budget is mostly free; for what is useful and not needed.
    bool borrow(uint64_t bytes);
    uint64_t bytes() const { return held_ + borrowed_; }

   private:
    friend class MemoryBudget;
    MemoryBudget& budget_;
    uint64_t held_ = 0;
    uint64_t borrowed_ = 0;
    uint64_t wanted_ = 0;  // while it is in line
    bool anonymous_ = false;
    Event turn_;
  };

  uint64_t used() const { return used_; }
  size_t waiting() const { return line_.size(); }

 private:
  void serve_line();

  Env& env_;
  const uint64_t bytes_;
  uint64_t used_ = 0;
  std::list<Share*> line_;
};

}  // namespace dogfs::nodes
