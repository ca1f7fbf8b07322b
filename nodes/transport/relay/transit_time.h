#pragma once
// TransitTime: a clock that runs only while requests are crossing the network, or wait for a name
// server. Callers that queue behind those requests add its advance to their time limits. A plain
// value.

#include <algorithm>

#include "core/base/time.h"

namespace dogfs::nodes {

class TransitTime {
 public:
  // A request was in transit during this span. Time that several requests share counts once.
  void add(Instant from, Instant until) {
    from = std::max(from, counted_until_);
    if (until <= from) return;
    total_ += until - from;
    counted_until_ = until;
  }
  Duration total() const { return total_; }

 private:
  Duration total_{};
  Instant counted_until_ = Instant::min();
};

}  // namespace dogfs::nodes
