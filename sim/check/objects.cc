#include "sim/check/objects.h"

#include <algorithm>
#include <map>
#include <optional>

#include "sim/check/linearization_search.h"

namespace dogfs::sim {
namespace {

constexpr uint64_t kStepsMax = 200'000;  // for one key

std::string_view act_name(ObjectAct act) {
  switch (act) {
    case ObjectAct::kPut: return "put";
    case ObjectAct::kPutIfAbsent: return "put if absent";
    case ObjectAct::kRemove: return "remove";
    case ObjectAct::kGet: return "get";
    case ObjectAct::kList: return "list";
  }
  return "";
}

bool changes(ObjectAct act) { return act != ObjectAct::kGet && act != ObjectAct::kList; }

// One object: the number of the write that it has, 0 when it is not there.
class OneObject {
 public:
  using State = uint64_t;
  explicit OneObject(const std::vector<const ObjectRequest*>& requests) : requests_(requests) {}

  State start() const { return 0; }
  uint64_t digest(State state) const { return Random(state).next(); }
  std::optional<Effect<State>> apply(State state, size_t call) const {
    const ObjectRequest& request = *requests_[call];
    switch (request.act) {
      case ObjectAct::kPut: return Effect<State>{request.content};
      case ObjectAct::kPutIfAbsent: return put_if_absent(state, request);
      case ObjectAct::kRemove: return Effect<State>{State{0}};
      case ObjectAct::kGet:
      case ObjectAct::kList: break;
    }
    if (state != request.content) return std::nullopt;
    return Effect<State>{};
  }

 private:
  static std::optional<Effect<State>> put_if_absent(State state, const ObjectRequest& request) {
    if (request.refused) {
      if (state == 0) return std::nullopt;
      return Effect<State>{};
    }
    if (state != 0) return std::nullopt;
    return Effect<State>{request.content};
  }

  const std::vector<const ObjectRequest*>& requests_;
};

}  // namespace

uint64_t ObjectHistory::done() const {
  return static_cast<uint64_t>(
      std::ranges::count_if(requests, [](const ObjectRequest& r) { return !r.open; }));
}

uint64_t check_objects(const ObjectHistory& history, Violations& violations) {
  for (const std::string& wrong : history.wrong) violations.add(Oracle::kWrongBytes, "{}", wrong);
  std::map<std::string, std::vector<const ObjectRequest*>> keys;
  for (const ObjectRequest& request : history.requests)
    if (!request.open || changes(request.act)) keys[request.key].push_back(&request);
  uint64_t undecided = 0;
  for (const auto& [key, requests] : keys) {
    std::vector<Call> calls;
    for (const ObjectRequest* request : requests)
      calls.push_back({.began = request->began,
                       .ended = request->ended,
                       .open = request->open,
                       .changes = changes(request->act) && !request->refused,
                       .hint = calls.size()});
    const OneObject model(requests);
    const SearchResult result = LinearizationSearch(model, std::move(calls), kStepsMax).run();
    undecided += result.verdict == Verdict::kUndecided ? 1 : 0;
    if (result.verdict != Verdict::kRefuted) continue;
    const ObjectRequest& stuck = *requests[*result.stuck];
    violations.add({.oracle = Oracle::kLinearizationSearch, .when = stuck.ended},
                   "no order of the {} requests for the object {} explains: {} {} from {} ms to {} "
                   "ms{}",
                   requests.size(), key, act_name(stuck.act), stuck.content,
                   to_ms(stuck.began.time_since_epoch()), to_ms(stuck.ended.time_since_epoch()),
                   stuck.refused ? ", refused" : "");
  }
  return undecided;
}

}  // namespace dogfs::sim
