#pragma once
// Sample: one operation as its client experienced it. Native clients, appenders and object clients
// keep different histories; the service metrics take all of them in this form. Pure.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"

namespace dogfs::sim {

class History;

struct Sample {
  enum class End : uint8_t {
    kDone,
    kAnswered,  // got a valid error such as "not found" or "exists"
    // A put or get got a valid error such as "not found". It moved no bytes, so it counts as
    // service only while its client is not being refused.
    kDeclined,
    kRefused,  // the cluster could not perform the operation
    kUnknown,
  };
  std::string client;
  // The operation's type, as `expect.service` names it: "put", "append", "open_read", "s3_get",
  // "mount_write". Must be a string literal. Its prefix tells the interface.
  std::string_view kind;
  Instant began, ended;
  End end = End::kDone;
  bool changes = false;  // the operation is a change that is durable on success

  bool failed() const { return end == End::kRefused || end == End::kUnknown; }
};

// Adds the history's operations, except the checker's probes and those whose client died.
void add_samples(const History& history, std::vector<Sample>& samples);

}  // namespace dogfs::sim
