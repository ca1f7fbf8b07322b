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

  // The caller completes the times. They last as long as the model.
  ChangeTimes& append(ChangeTimes times, Buffer record);
  // From the start of the file to its end. A length that a kernel has kept, or has guessed after
  // its own append, may end within a record; so only a read that `is_last` has to end with one.
  struct Read {
    ReadTimes times;
    std::string bytes;
    bool is_last = false;
  };
  void read(Read read) { reads_.push_back(std::move(read)); }

  // kPosixModel for each read that breaks a promise.
  void judge(std::string_view name, Violations& violations) const;

 private:
  struct Record {
    ChangeTimes times;
    Buffer bytes;
  };

  // Empty if it has none. `order` has the records of the reads before it.
  std::string fault_of(const Read& read, std::vector<const Record*>& order) const;

  std::map<std::string, Record, std::less<>> records_;  // by name
  std::vector<Read> reads_;
};

}  // namespace dogfs::sim::posix
