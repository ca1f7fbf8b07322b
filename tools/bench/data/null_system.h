#pragma once
// NullSystem: the baseline of `dogfs bench data`. The least that any networked store must do: n
// sink processes take their share of the bytes over loopback TCP, write them to a file and
// fdatasync it; then k of them send it back. No protocol, checks or metadata. DogFS's throughput is
// reported as a ratio to this, taken in the same run on the same disk.
//
// Small operations go over persistent connections, one for each client and sink, with a thread at
// each end: a request, the bytes, the answer.
//
// Every put writes new files and keeps the old ones, as a store does: overwriting cached pages is
// several times cheaper, and would measure another thing.

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include <sys/types.h>

#include "core/base/error.h"
#include "tools/bench/timed_work.h"

namespace dogfs::tool {

class NullSystem {
 public:
  // Forks `count` sinks that keep their files in `directory`: start it before any thread.
  static Result<NullSystem> start(const std::filesystem::path& directory, uint32_t count);
  NullSystem(NullSystem&& other) noexcept;
  NullSystem& operator=(NullSystem&&) = delete;
  ~NullSystem();  // stops the storage processes, but keeps their files

  // put() stores `bytes_each` durably on all sink processes in parallel. get() reads the latest put
  // back from the first `readers` sinks. Both return the elapsed seconds.
  Result<double> put(uint64_t bytes_each);
  enum class Get : char {
    kCopied = 'G',    // by read() and write(), unchecked: the baseline
    kSendfile = 'Z',  // by sendfile(), with a CRC32C at the reader: the cheapest verified read
  };
  Result<double> get(uint64_t bytes_each, uint32_t readers, Get how = Get::kCopied);

  enum class Request : char {
    kFile = 'F',    // writes the bytes to a new file, and syncs it
    kAppend = 'A',  // appends the bytes to one shared file, and syncs it
    kRead = 'R',    // reads at a random offset of the most recently stored file
  };
  struct Work {
    Request request = Request::kFile;
    uint32_t bytes_each = 0;  // bytes per operation, at each sink
    uint32_t sinks = 1;       // how many sinks to use, from the first on
    uint32_t clients = 1;
    double seconds = 1;
    uint64_t turns = 0;       // operations per client; 0: as many as end within `seconds`
    uint64_t file_bytes = 0;  // logical bytes per operation, without redundancy
    uint64_t range = 0;       // for kRead: the upper bound of the random offsets
  };
  // Runs concurrent clients that each repeat the request in `work`, and returns the timings.
  Result<Timed> repeat(const Work& work);
  const std::vector<pid_t>& processes() const { return pids_; }

 private:
  NullSystem() = default;
  Result<std::vector<int>> connect_all(uint32_t count, char request) const;

  std::vector<pid_t> pids_;
  std::vector<uint16_t> ports_;
};

}  // namespace dogfs::tool
