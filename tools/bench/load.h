#pragma once
// Load: a closed loop of clients in one thread: a fixed number of operations in flight over a few
// connections, each followed by the next as soon as it is answered. A Dialect implements the
// protocol: DogFS, etcd and the minimal baselines get the same driver, which is cheap enough (a few
// microseconds of CPU for an operation) not to distort the result.
//
// Owned by a benchmark; blocks. After an error it can only be destroyed.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/error.h"
#include "core/env/network.h"

namespace dogfs::tool {

// The client side of a wire protocol on one connection. A slot is the index of one in-flight
// operation.
class Dialect {
 public:
  virtual ~Dialect() = default;
  // greet() writes the handshake, and ready() says whether the handshake is complete.
  virtual void greet(std::string& out) = 0;
  virtual bool ready() const = 0;
  // Begins the next operation of a slot.
  virtual void begin(uint32_t slot, std::string& out) = 0;
  // Consumes the complete messages at the front of `in`, and returns their size. Appends the next
  // bytes to send to `out`, and the slots whose operation succeeded to `ended`. Any other answer is
  // an error.
  virtual Result<size_t> take(std::string_view in, std::string& out,
                              std::vector<uint32_t>& ended) = 0;
};

struct Latencies {
  uint64_t operations = 0;
  double p50_us = 0;
  double p99_us = 0;
  double p999_us = 0;
  double max_us = 0;
};

struct LoadFigures : Latencies {  // covers all operations that ended during the measurement
  double seconds = 0;
  double client_cpu_us = 0;
  Latencies usual;  // excludes the operations counted in `apart`
  Latencies apart;  // operations that were in flight while Length::apart returned true

  double per_second() const { return static_cast<double>(operations) / seconds; }
};

class Load {
 public:
  // Opens one connection per dialect and completes the handshakes. Errors: kIo, kUnavailable,
  // kDeadline, or the dialect's.
  static Result<Load> connect(const Address& address,
                              std::vector<std::unique_ptr<Dialect>> dialects);
  Load(Load&&) noexcept;
  Load& operator=(Load&&) = delete;
  ~Load();

  struct Length {
    double seconds = 0;       // stop after this time, but not before the first answer
    uint64_t operations = 0;  // or stop after this many operations, unless 0
    // Optional; polled every few milliseconds. While it is true, latencies are counted separately.
    std::function<bool()> apart;
  };
  // Keeps `in_flight` operations in flight, spread evenly, and waits for the last of them.
  Result<LoadFigures> run(uint32_t in_flight, const Length& length);

 private:
  struct Line;
  Load();
  bool answered_any() const { return !usual_us_.empty() || !apart_us_.empty(); }
  Result<void> drain();
  Result<void> move_bytes(int timeout_ms);
  Result<void> serve(Line& line);
  void begin(Line& line, uint32_t slot);
  void ended(Line& line, uint32_t slot);

  std::vector<std::unique_ptr<Line>> lines_;
  // The state of the current run.
  uint64_t begun_ = 0;
  uint64_t under_way_ = 0;
  uint64_t begin_at_most_ = 0;
  bool measuring_ = false;
  bool apart_ = false;  // the latest result of Length::apart
  std::vector<float> usual_us_;
  std::vector<float> apart_us_;
};

}  // namespace dogfs::tool
