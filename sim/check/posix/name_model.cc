#include "sim/check/posix/name_model.h"

#include <algorithm>
#include <cerrno>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/base/digest.h"

namespace dogfs::sim::posix {
namespace {

constexpr size_t kNameCallsMax = 300;
constexpr int64_t kOpenNameCallsMax = 3;
constexpr uint64_t kNameSearchStepsMax = 300'000;

// A sequential model of a POSIX tree: maps each directory and name to an inode.
class NameTree {
 public:
  using Place = std::pair<uint64_t, std::string>;

  // Returns the errors that POSIX allows for the call in this tree; empty if it must succeed.
  std::set<int> errors_of(const NameCall& call) const {
    const NamedInode* found = find({call.directory, call.name});
    const NamedInode* target = find({call.to_directory, call.to_name});
    std::set<int> errors;
    const auto refuse_if = [&errors](bool condition, int error) {
      if (condition) errors.insert(error);
    };
    refuse_if(!is_alive(call.to_directory), ENOENT);
    if (call.verb == NameVerb::kLink) {
      refuse_if(!is_alive(call.inode.number), ENOENT);
      refuse_if(target != nullptr, EEXIST);
      return errors;
    }
    refuse_if(!is_alive(call.directory), ENOENT);
    refuse_if(call.verb == NameVerb::kMake && found != nullptr, EEXIST);
    if (call.verb == NameVerb::kMake || call.verb == NameVerb::kList) return errors;
    refuse_if(call.no_replace && target != nullptr, EEXIST);
    refuse_if(found == nullptr, ENOENT);
    if (found == nullptr) return errors;
    const bool is_directory = found->kind == 'd';
    refuse_if(call.verb == NameVerb::kUnlink && is_directory, EISDIR);
    refuse_if(call.verb == NameVerb::kRemoveDirectory && !is_directory, ENOTDIR);
    refuse_if(call.verb == NameVerb::kRemoveDirectory && !list(found->number).empty(), ENOTEMPTY);
    if (call.verb != NameVerb::kRename) return errors;
    refuse_if(lies_within(call.to_directory, found->number), EINVAL);
    if (target == nullptr || *target == *found) return errors;
    refuse_if(is_directory != (target->kind == 'd'), is_directory ? ENOTDIR : EISDIR);
    refuse_if(!list(target->number).empty(), ENOTEMPTY);
    return errors;
  }

  bool explains_refusal(const NameCall& call) const {
    const int error = call.error == ESTALE ? ENOENT : call.error;
    // link(2) may give ENOENT once its source name is gone, even if the file has another name.
    const NamedInode* source = find({call.directory, call.name});
    if (call.verb == NameVerb::kLink && error == ENOENT &&
        (source == nullptr || *source != call.inode))
      return true;
    return errors_of(call).contains(error);
  }

  // Whether this tree gives the same result as a call that succeeded.
  bool gives_answer(const NameCall& call) const {
    if (call.verb == NameVerb::kList) return list(call.directory) == call.listed;
    return *find({call.directory, call.name}) == call.inode;
  }

  // Returns false if the name already refers to that inode, in which case a rename does nothing.
  bool replace_name(const Place& place, NamedInode inode) {
    return std::exchange(names_[place], inode) != inode;
  }

  void change(const NameCall& call) {
    const Place from(call.directory, call.name);
    const Place to(call.to_directory, call.to_name);
    if (call.verb == NameVerb::kMake) {
      names_[from] = call.inode;
    } else if (call.verb == NameVerb::kLink) {
      names_[to] = call.inode;
    } else if (call.verb != NameVerb::kRename || replace_name(to, names_.at(from))) {
      names_.erase(from);
    }
  }

  uint64_t digest() const {
    Digest digest;
    for (const auto& [place, inode] : names_)
      digest.add(place.first).add(place.second).add(inode.number);
    return digest.value();
  }

 private:
  const NamedInode* find(const Place& place) const {
    const auto found = names_.find(place);
    return found == names_.end() ? nullptr : &found->second;
  }
  std::optional<uint64_t> parent_of(uint64_t number) const {
    for (const auto& [place, inode] : names_)
      if (inode.number == number) return place.first;
    return std::nullopt;
  }
  bool is_alive(uint64_t number) const { return number == NameCall::kTop || parent_of(number); }
  bool lies_within(uint64_t directory, uint64_t ancestor) const {
    std::optional<uint64_t> at = directory;
    while (at && *at != ancestor) at = parent_of(*at);
    return at.has_value();
  }
  std::map<std::string, NamedInode> list(uint64_t directory) const {
    std::map<std::string, NamedInode> names;
    for (auto at = names_.lower_bound({directory, ""});
         at != names_.end() && at->first.first == directory; ++at)
      names.emplace(at->first.second, at->second);
    return names;
  }

  std::map<Place, NamedInode> names_;
};

struct NameSearchModel {
  using State = NameTree;

  static State start() { return {}; }
  static uint64_t digest(const State& tree) { return tree.digest(); }
  std::optional<Effect<State>> apply(const State& tree, size_t index) const {
    const NameCall& call = calls[index];
    const auto stays_if = [](bool fits) {
      return fits ? std::optional(Effect<State>()) : std::nullopt;
    };
    if (call.error != 0 && !call.is_open()) return stays_if(tree.explains_refusal(call));
    if (!tree.errors_of(call).empty()) return std::nullopt;
    if (!call.changes()) return stays_if(tree.gives_answer(call));
    State next = tree;
    next.change(call);
    return Effect<State>{std::move(next)};
  }

  std::vector<NameCall> calls;
};

// Returns the calls to linearize. A creation of unknown outcome returned no inode, so it gets one
// candidate call for each observed inode that no successful creation explains.
std::vector<NameCall> calls_to_order(const std::deque<NameCall>& history) {
  std::map<uint64_t, NamedInode> unexplained;
  for (const NameCall& call : history) {
    if (call.verb == NameVerb::kLookUp && call.error == 0)
      unexplained[call.inode.number] = call.inode;
    for (const auto& [name, inode] : call.listed) unexplained[inode.number] = inode;
  }
  for (const NameCall& call : history)
    if (call.verb == NameVerb::kMake && call.error == 0) unexplained.erase(call.inode.number);
  std::vector<NameCall> calls;
  for (const NameCall& call : history) {
    if (call.error == ENOSPC || (call.is_open() && !call.changes())) continue;
    calls.push_back(call);
    if (call.verb != NameVerb::kMake || !call.is_open()) continue;
    calls.back().inode.number = UINT64_MAX - calls.size();
    for (const auto& [number, inode] : unexplained)
      if (inode.kind == call.inode.kind) calls.emplace_back(call).inode = inode;
  }
  return calls;
}

}  // namespace

std::string describe(const NameCall& call) {
  constexpr std::string_view kVerbs[] = {"lookup", "listing", "creation", "link",
                                         "unlink", "rmdir",   "rename"};
  std::string text = fmt::format("the {} of {}/{}", kVerbs[std::to_underlying(call.verb)],
                                 call.directory, call.name);
  if (!call.to_name.empty()) text += fmt::format(" to {}/{}", call.to_directory, call.to_name);
  if (call.no_replace && call.verb == NameVerb::kRename) text += " without replacing";
  text += fmt::format(" by mount {} from {}, with ", call.mount, in_seconds(call.began));
  if (call.error != 0) return text + fmt::format("errno {}", call.error);
  return text + (call.verb == NameVerb::kList ? fmt::format("{} names", call.listed.size())
                                              : fmt::format("inode {}", call.inode.number));
}

bool NameCall::is_open() const { return error == kUnanswered || error == EIO; }

bool NameModel::is_used_up() const {
  const auto has_failed = [](const NameCall& call) { return call.changes() && call.error == EIO; };
  return calls_.size() >= kNameCallsMax ||
         std::ranges::count_if(calls_, has_failed) >= kOpenNameCallsMax;
}

Verdict NameModel::find_violations(std::string_view name, Violations& violations) const {
  const NameSearchModel model{calls_to_order(calls_)};
  std::vector<Call> calls;
  calls.reserve(model.calls.size());
  for (const NameCall& call : model.calls) {
    const bool open = call.is_open();
    calls.push_back(
        {.began = call.began,
         .ended = open ? kNever : call.ended,
         .open = open,
         .changes = call.changes() && (open || call.error == 0),
         .hint = open ? 0 : static_cast<uint64_t>(call.ended.time_since_epoch() / 1ns)});
  }
  const SearchResult found =
      LinearizationSearch(model, std::move(calls), kNameSearchStepsMax).run();
  if (found.verdict != Verdict::kRefuted) return found.verdict;
  const NameCall& stuck = model.calls[*found.stuck];
  violations.add({.oracle = Oracle::kPosixModel, .when = stuck.ended},
                 "no order of the {} calls in {} explains {}", calls_.size(), name,
                 describe(stuck));
  return found.verdict;
}

}  // namespace dogfs::sim::posix
