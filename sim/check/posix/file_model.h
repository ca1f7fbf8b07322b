#pragma once
// FileModel: the history of a file that is written in place, and the oracle of its reads. Each byte
// that was read must come from a change that close-to-open allows, and so must the length. Bytes
// beyond the end count as zeros, so a hole and a truncation are writes of zeros. A write takes
// effect once: when others have read it and overwritten it, it never returns. Pure.

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/buffer.h"
#include "sim/check/posix/close_to_open.h"
#include "sim/check/violation.h"

namespace dogfs::sim::posix {

class FileModel {
 public:
  struct Read {
    ReadTimes times;
    uint64_t offset = 0;
    std::string bytes;         // padded with zeros beyond the end of the file
    bool one_version = false;  // a download: the file had all these bytes at one moment
  };

  // These record a change. The caller fills in the returned times, which the model owns.
  ChangeTimes& write(ChangeTimes times, uint64_t offset, Buffer bytes);
  ChangeTimes& punch_hole(ChangeTimes times, uint64_t offset, uint64_t length);
  ChangeTimes& truncate(ChangeTimes times, uint64_t length);
  void read(Read read) { reads_.push_back(std::move(read)); }
  void read_length(ReadTimes times, uint64_t length) { lengths_.emplace_back(times, length); }

  // Reports kPosixModel for each read that the changes do not explain.
  void find_violations(std::string_view name, Violations& violations) const;

 private:
  struct Change {
    ChangeTimes times;
    uint64_t begin = 0;
    uint64_t end = 0;
    Buffer bytes = {};  // empty if the change writes zeros

    bool truncates() const { return end == UINT64_MAX; }
    // The minimum length of the file after this change.
    uint64_t reach() const { return truncates() ? begin : bytes.empty() ? 0 : end; }
  };
  // A read has shown this range of a change that another mount had made.
  struct Sighting {
    const Change* change = nullptr;
    const ReadTimes* read = nullptr;
    uint64_t begin = 0;
    uint64_t end = 0;
  };
  struct Finding {
    std::string fault = {};    // describes a wrong byte; empty if the read is correct
    Instant latest_seen = {};  // the read saw a change that began at this time or later
    std::vector<Sighting> sightings = {};
  };

  Finding explain(const Read& read, const ReadTimes& times) const;
  static void explain_range(const Read& read, uint64_t begin, uint64_t end,
                            const std::vector<const Change*>& visible, Finding& finding);
  // The change that lies between two sightings of one change, if there is any.
  const Change* change_between(const Sighting& first, const Sighting& second) const;
  void find_returned_writes(std::string_view name, const std::vector<Sighting>& sightings,
                            Violations& violations) const;
  std::optional<std::string> length_fault(const ReadTimes& read, uint64_t length) const;

  std::deque<Change> changes_;
  std::vector<Read> reads_;
  std::vector<std::pair<ReadTimes, uint64_t>> lengths_;
};

}  // namespace dogfs::sim::posix
