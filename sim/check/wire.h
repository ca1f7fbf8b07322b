#pragma once
// The wire oracle judges a transfer between a client and a faultless cluster by the bytes that
// crossed the client's link. The world counts them; no counter of the product is asked.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

struct WireRecord {
  struct Progress {
    Instant when;
    uint64_t bytes = 0;  // that had arrived by then, in both directions
  };

  std::string what;  // "a native get of 1 file of 4096 bytes"
  Instant began{};
  Instant ended{};  // or was refused
  std::optional<std::string> refusal = {};
  uint64_t bytes_needed = 0;  // of the files; for a put, with their redundancy
  uint64_t bytes_sent = 0;    // by the client
  uint64_t bytes_received = 0;
  uint64_t bytes_from_afar = 0;         // received from other chunk servers than the nearest
  std::vector<Progress> progress = {};  // ascending, from `began` on
};

// The transfer succeeds, and moves at most 1.05 times the bytes that it needs. Handshakes and pings
// have a small allowance. A refusal violates kWire if bytes were moving, and otherwise kLiveness.
void check_wire(const WireRecord& record, Violations& violations);
// For reads of files that have a replica on a nearest server: at most a tenth comes from afar.
void check_near_reads(const WireRecord& record, Violations& violations);

}  // namespace dogfs::sim
