#pragma once
// Call: a request that a thread outside a client's event loop has begun, and its outcome. Shared by
// that thread and by the Worker that performs the request (client_worker.h).

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/base/time.h"
#include "core/env/task.h"
#include "core/namespace/api/inode.h"
#include "tools/client/dogfs/blocking_client.h"

namespace dogfs {

class Nursery;

struct FileDetails {
  std::string name;
  bool directory = false;
  uint64_t bytes = 0;
  WallTime modified = {};
  std::string version = {};  // empty for a directory
  metadata::FileType type = metadata::FileType::kRegular;
  std::string link_target = {};
};

// file_requests.h says which members each request fills.
struct Reply {
  uint64_t number = 0;
  std::string text = {};
  std::vector<Buffer> bytes = {};
  std::vector<FileDetails> entries = {};
};

struct Request {
  const char* verb = "";  // with the path, labels the request in the simulator's timeline
  std::string path = {};
  bool changes = false;  // the request modifies data, so its outcome can be unknown
  bool opens = false;    // the reply's number is a handle, which the caller must release
  // Performs the request on the client's event loop. The Request outlives the task.
  std::function<Task<Result<Reply>>(BlockingClient::Worker&)> perform;
};

class Call {
 public:
  using Patience = std::optional<std::chrono::milliseconds>;  // absent: wait forever

  explicit Call(Request begun) : request(std::move(begun)) {}

  // From any thread. True when the call has ended, and no longer touches its caller's memory.
  bool wait(Patience patience) {
    std::unique_lock lock(mutex_);
    const auto has_ended = [this] { return ended_; };
    if (!patience)
      changed_.wait(lock, has_ended);
    else if (patience->count() > 0)
      changed_.wait_for(lock, *patience, has_ended);
    return ended_;
  }
  void end() {
    const std::scoped_lock lock(mutex_);
    ended_ = true;
    changed_.notify_all();
  }

  // Only the event loop may use these members until the call has ended.
  Request request;
  std::optional<Result<Reply>> outcome;
  Nursery* performer = nullptr;
  bool cancelled = false;

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  bool ended_ = false;
};

}  // namespace dogfs
