#pragma once
// LogModel: the history of a file that only grows, by records, and the oracle of its reads. A read
// must consist of whole records, each once, without zeros between them. It must have all records
// that were confirmed before it, and agree with every other read. Pure.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/buffer.h"
#include "sim/check/posix/close_to_open.h"
#include "sim/check/violation.h"

namespace dogfs::sim::posix {

class LogModel {
 public:
  // A record's first bytes are its name, which no other record has.
  static constexpr size_t kNameBytes = 8;

  // Records an append. The caller fills in the returned times, which the model owns.
  ChangeTimes& append(ChangeTimes times, Buffer record);
  // A read of the whole file. A length that the kernel cached, or guessed after its own append, may
  // end inside a record. So only a read with `is_last` must end at a record boundary.
  struct Read {
    ReadTimes times;
    std::string bytes;
    bool is_last = false;
  };
  void read(Read read) { reads_.push_back(std::move(read)); }

  // Reports kPosixModel for each read with torn, repeated, missing or reordered records.
  void find_violations(std::string_view name, Violations& violations) const;

 private:
  struct Record {
    ChangeTimes times;
    Buffer bytes;
  };

  // Describes the read's violation, or returns "". `order` has the records of earlier reads.
  std::string violation_in(const Read& read, std::vector<const Record*>& order) const;

  std::map<std::string, Record, std::less<>> records_;  // by the record's first kNameBytes
  std::vector<Read> reads_;
};

}  // namespace dogfs::sim::posix
