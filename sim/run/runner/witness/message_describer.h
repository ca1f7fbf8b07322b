#pragma once
// MessageDescriber: decodes the bytes on the simulated network into readable text: Raft messages,
// calls and their replies, lines of HTTP. It remembers open calls, since a reply does not name its
// method. Pure.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "core/rpc/frame.h"

namespace dogfs::sim {

struct Transmission;

class MessageDescriber {
 public:
  // Returns a text for each message that begins in these bytes, except pings and flow control.
  std::vector<std::string> describe(const Transmission& transmission);

 private:
  void describe_frame(const Transmission& transmission, const rpc::FrameHeader& header,
                      std::string_view body, std::vector<std::string>& texts);

  // The methods of unanswered calls, by calling host, answering host and call id.
  std::map<std::tuple<uint32_t, uint32_t, uint64_t>, std::string_view> methods_;
};

}  // namespace dogfs::sim
