#pragma once
// SingleRequests: creates test files, and sends the requests whose work request_ceilings.txt
// limits. Each read checks how many bytes came. The client must outlive this object.

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "core/base/error.h"
#include "core/base/random.h"
#include "core/env/task.h"
#include "nodes/client/client.h"
#include "nodes/client/open_file.h"

namespace dogfs::sim {

class SingleRequests {
 public:
  enum class Act : uint8_t { kStat, kGet, kGetEach, kRange, kOpenRange, kPut };
  struct Kind {
    std::string_view name;
    Act act;
    std::string_view path;  // for kPut and kGetEach, the prefix of the names
    uint64_t bytes = 0;
    uint32_t times = 100;
    uint32_t mebibytes = 1;  // a large transfer's work is reported per MiB
  };
  static std::span<const Kind> kinds();
  // The requests that are measured for an ordinary user in a secure cluster.
  static std::span<const Kind> user_kinds();

  explicit SingleRequests(nodes::Client& client) : client_(client) {}

  Task<Result<void>> prepare();
  Task<Result<void>> prepare_for_user();
  // Sends the request `kind.times` times, sequentially.
  Task<Result<void>> repeat(Kind kind);

 private:
  Task<Result<void>> put(std::string path, uint64_t bytes);

  nodes::Client& client_;
  std::unique_ptr<nodes::OpenFile> open_;
  Buffer zeros_;
  Random random_{1};
  uint64_t puts_ = 0;
};

}  // namespace dogfs::sim
