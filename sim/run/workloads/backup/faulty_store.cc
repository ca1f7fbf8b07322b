#include "sim/run/workloads/backup/faulty_store.h"

#include <algorithm>

namespace dogfs::sim {

Task<Result<void>> FaultyStore::reach(std::string change) {
  co_await env_.sleep(1ms * env_.random().between(1, 4));
  while (is_paused_) co_await env_.sleep(50ms);
  if (!state_ || change.empty() || !change.starts_with(mishap_.at)) co_return state_;
  if (mishap_.passes > 0) {
    --mishap_.passes;
  } else if (mishap_.is_full) {
    co_return fail(Code::kNoSpace, "the store is full");
  } else if (mishap_.meanwhile) {
    mishap_.at = "never";
    is_paused_ = true;
    co_await mishap_.meanwhile();
    is_paused_ = false;
  } else {
    state_ = fail(Code::kUnavailable, "the store is unreachable");
    // Only the answer is lost.
    if (env_.random().chance(1, 2)) co_return Result<void>();
  }
  co_return state_;
}

Task<Result<void>> FaultyStore::put(std::string name, Buffer bytes) {
  CO_TRY_VOID(co_await reach("put " + name));
  objects_[name] = std::move(bytes);
  co_return state_;
}

Task<Result<Buffer>> FaultyStore::get(std::string name, backup::ObjectRange range) {
  CO_TRY_VOID(co_await reach());
  const auto found = objects_.find(name);
  if (found == objects_.end()) co_return fail(Code::kNotFound, "there is no object {}", name);
  const Buffer rest = found->second.suffix(std::min(range.offset, found->second.size()));
  co_return range.length == 0 ? rest : rest.slice(0, std::min(range.length, rest.size()));
}

Task<Result<std::vector<backup::StoredObject>>> FaultyStore::list(std::string folder) {
  CO_TRY_VOID(co_await reach());
  folder += '/';
  std::vector<backup::StoredObject> found;
  for (const auto& [name, bytes] : objects_)
    if (name.starts_with(folder)) found.push_back({name, bytes.size()});
  co_return found;
}

Task<Result<void>> FaultyStore::remove(std::string name) {
  CO_TRY_VOID(co_await reach("remove " + name));
  objects_.erase(name);
  co_return state_;
}

}  // namespace dogfs::sim
