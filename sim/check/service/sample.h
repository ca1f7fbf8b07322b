#pragma once
// Sample: one operation as its client suffered it. Native clients, appenders and clients of objects
// keep different histories; the measures of service take all of them in this form. Pure.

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
    kAnswered,  // rightly, with "not found", "exists" and the like
    // A put or get got such an answer. It moved no bytes, so it shows service only while its client
    // is not being refused.
    kDeclined,
    kRefused,  // the cluster could not do it
    kUnknown,
  };
  std::string client;
  // A literal that `expect.service` can name: "put", "append", "open_read", "s3_get",
  // "mount_write". Its prefix tells the interface.
  std::string_view kind;
  Instant began, ended;
  End end = End::kDone;
  bool changes = false;  // it asked for a change that is durable once it is done

  bool failed() const { return end == End::kRefused || end == End::kUnknown; }
};

// Leaves out the checker, whose probes serve nobody, and operations whose client died.
void add_samples(const History& history, std::vector<Sample>& samples);

}  // namespace dogfs::sim
