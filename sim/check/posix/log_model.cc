#include "sim/check/posix/log_model.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/check.h"

namespace dogfs::sim::posix {

ChangeTimes& LogModel::append(ChangeTimes times, Buffer record) {
  std::string name(record.text().substr(0, kNameBytes));
  const auto [added, is_new] = records_.try_emplace(std::move(name), times, std::move(record));
  CHECK(is_new, "two records have one name");
  return added->second.times;
}

std::string LogModel::violation_in(const Read& read, std::vector<const Record*>& order) const {
  std::set<std::string_view> seen;
  const Record* latest = nullptr;
  std::string_view rest = read.bytes;
  while (rest.size() >= kNameBytes) {
    const size_t offset = read.bytes.size() - rest.size();
    const auto found = records_.find(rest.substr(0, kNameBytes));
    if (found == records_.end() || !read.times.may_see(found->second.times))
      return fmt::format("has {} at {}", rest[0] == 0 ? "zeros" : "no record", offset);
    const Record& record = found->second;
    if (rest.size() < record.bytes.size() && record.bytes.text().starts_with(rest)) break;
    const auto fault = [&](std::string_view what) {
      return fmt::format("has at {} the record of {}, which {}", offset, describe(record.times),
                         what);
    };
    if (!rest.starts_with(record.bytes.text())) return fault("is torn");
    if (order.size() == seen.size()) order.push_back(&record);
    if (order[seen.size()] != &record) return fault("is not there for others");
    if (!seen.insert(found->first).second) return fault("it has twice");
    if (latest != nullptr && record.times.precedes(latest->times)) return fault("is out of order");
    if (latest == nullptr || latest->times.began < record.times.began) latest = &record;
    rest.remove_prefix(record.bytes.size());
  }
  if (read.is_last && !rest.empty()) return "ends within a record";
  for (const auto& [name, record] : records_)
    if (record.times.confirmed < read.times.fresh_from && !seen.contains(name))
      return "lacks the record of " + describe(record.times);
  return {};
}

void LogModel::find_violations(std::string_view name, Violations& violations) const {
  std::vector<const Record*> order;
  for (const Read& read : reads_)
    if (const std::string fault = violation_in(read, order); !fault.empty())
      violations.add({.oracle = Oracle::kPosixModel, .when = read.times.ended},
                     "{}, read by {}, {}", name, describe(read.times), fault);
}

}  // namespace dogfs::sim::posix
