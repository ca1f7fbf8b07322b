#pragma once
// KeyStreams: the oracle against a key that is used twice with one nonce. GCM then adds the same
// key stream to both frames, so stored bytes XOR plain bytes repeat. The oracle needs no key and
// shares no code with the cipher. A plain value.

#include <map>
#include <string>
#include <string_view>

#include "sim/check/violation.h"

namespace dogfs::sim {

class KeyStreams {
 public:
  // Call once for each put. `stored` is the put's whole encrypted segment.
  void add(std::string_view name, std::string_view plain, std::string_view stored,
           Violations& violations);

 private:
  std::map<std::string, std::string> frames_;  // maps the start of each key stream to its frame
};

}  // namespace dogfs::sim
