#pragma once
// Framing: finds where one HTTP message ends in the bytes of a connection, which stay as they are.
// It leaves every other check to the gateway.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace dogfs::sim {

class Framing {
 public:
  enum class MessageKind : uint8_t { kRequest, kReply, kReplyToHead };
  enum class State : uint8_t { kIncomplete, kComplete, kMalformed };
  struct Head {
    bool complete = false;
    std::string method;  // requests only
    std::string target;
    std::string date;  // the header X-Amz-Date, or Date
    bool expects_continue = false;
    uint64_t length = 0;  // the body's Content-Length, if given
    int status = 0;       // replies only
    bool keeps_alive = false;
  };

  explicit Framing(MessageKind of);
  ~Framing();
  Framing(const Framing&) = delete;
  Framing& operator=(const Framing&) = delete;

  // `received` begins with the message, and only grows between calls.
  State scan(std::string_view received);
  const Head& head() const { return head_; }
  // The size of the message, once it is complete.
  size_t size() const { return size_; }

  class Parser;

 private:
  Head head_;
  size_t size_ = 0;
  const std::unique_ptr<Parser> parser_;
};

}  // namespace dogfs::sim
