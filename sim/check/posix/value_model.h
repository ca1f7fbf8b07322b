#pragma once
// ValueModel: the history of one value that is replaced whole, such as an attribute or the file
// that a path names, and the oracle of its reads. Pure.

#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "sim/check/posix/close_to_open.h"
#include "sim/check/violation.h"

namespace dogfs::sim::posix {

class ValueModel {
 public:
  // Records a change. The caller fills in the returned times, which the model owns.
  ChangeTimes& change(ChangeTimes times, std::string value);
  // Records a read. An empty `value` means no value, as before the first change.
  void read(ReadTimes times, std::string value);

  // Reports kPosixModel for each read that close-to-open does not allow.
  void find_violations(std::string_view name, Violations& violations) const;

 private:
  struct Change {
    ChangeTimes times;
    std::string value;
  };
  struct Read {
    ReadTimes times;
    std::string value;
  };

  std::deque<Change> changes_;
  std::vector<Read> reads_;
};

}  // namespace dogfs::sim::posix
