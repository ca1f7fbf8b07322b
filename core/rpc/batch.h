#pragma once
// Batch: frames on their way into one gathered write. Headers and small bodies are copied together;
// large ones are only referred to. Owns what it refers to. A writer keeps one Batch, and clears it
// when all is sent.

#include <array>
#include <span>
#include <string>
#include <vector>

#include <boost/asio/buffer.hpp>

#include "core/env/network.h"
#include "core/rpc/outbox.h"

namespace dogfs::rpc {

class Batch {
 public:
  // `now`: a request says how much of its time is left.
  void add(const Outgoing& frame, Instant now);
  bool full() const;
  size_t frames() const { return frames_; }
  size_t copied_bytes() const { return copied_bytes_; }  // of bodies

  // Valid until the next call.
  std::span<const asio::const_buffer> unsent();
  void sent(size_t bytes) { sent_ += bytes; }
  bool is_sent() const { return sent_ == bytes_; }
  void clear();

 private:
  struct LargeBody {
    size_t text_before;  // bytes of text_
    Buffer bytes;
  };
  void add_body(const Buffer& body);

  std::string text_;
  std::vector<LargeBody> large_;
  std::array<asio::const_buffer, Stream::kGatherMax> unsent_;
  size_t frames_ = 0;
  size_t bytes_ = 0;
  size_t sent_ = 0;
  size_t copied_bytes_ = 0;
};

}  // namespace dogfs::rpc
