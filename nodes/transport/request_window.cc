#include "nodes/transport/request_window.h"

#include <algorithm>

#include "core/base/limits.h"

namespace dogfs::nodes {

void RequestWindow::begin(RequestId request) { under_way_.emplace(request, begun_++); }

void RequestWindow::end(RequestId request, bool settled) {
  under_way_.erase(request);
  if (!settled) outcome_unknown_.insert(request);
  outcome_unknown_.erase(outcome_unknown_.begin(), under_way_.empty()
                                                       ? outcome_unknown_.end()
                                                       : outcome_unknown_.lower_bound(oldest()));
}

// Lists the requests whose answers the group must keep. Empty while the group can simply keep all
// answers from oldest() on.
std::vector<uint64_t> RequestWindow::unsettled() const {
  std::vector<uint64_t> out;
  if (begun_ - under_way_.begin()->second <= limits::kSessionResultsMax / 2) return out;
  out.reserve(under_way_.size() + outcome_unknown_.size());
  for (const auto& [request, before] : under_way_) out.push_back(request.value);
  for (const RequestId request : outcome_unknown_) out.push_back(request.value);
  std::ranges::sort(out);
  out.resize(std::min(out.size(), limits::kKeptAnswersMax));
  return out;
}

}  // namespace dogfs::nodes
