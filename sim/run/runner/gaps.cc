#include "sim/run/runner/gaps.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <type_traits>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/namespace/api/commands.h"
#include "core/namespace/api/visit_kind.h"
#include "core/namespace/rules/stale_work.h"
#include "core/proto/namespace_codec.h"
#include "sim/run/cluster/raft_watch.h"

namespace dogfs::sim {
namespace {

// "No workload does this yet" is no excuse.
constexpr std::pair<std::string_view, std::string_view> kGapExcuses[] = {
    {"committed.move_packed", "only chunk servers of earlier releases send it"},
    {"committed.hold_file.opening", "the leader checks and strips it before it logs the request"},
};

// The ends of nested figures that the workloads miss in some requests. Each campaign names them,
// but they do not fail it. Teach a workload to reach one, and remove it; never add one.
constexpr std::string_view kOpenGapEnds[] = {"protection.default_acl",
                                             "protection.security.several",
                                             "protection.clears_set_group_id",
                                             "attributes.protection",
                                             "attributes.accessed",
                                             "labels.several",
                                             "conditions.match.several",
                                             "conditions.none_match.several",
                                             "conditions.modified",
                                             "conditions.length",
                                             "conditions.only_version",
                                             "conditions.noncurrent_since",
                                             "image.customer_segments.several",
                                             "image.quota",
                                             "image.names_modified",
                                             "image.is_directory",
                                             "image.content_mode",
                                             "image.cell_bytes",
                                             "image.block_bytes",
                                             "image.holes.several",
                                             "restored.donor",
                                             "restored.several",
                                             "name.judged",
                                             "keep.unversioned",
                                             "holds.several",
                                             "holds.yields",
                                             "begin.keep_until",
                                             "create.keep_until",
                                             "use_blocks.blocks.several",
                                             "regain_locks.former.several",
                                             "complete_multipart.parts.several",
                                             "begin_conversion.avoid.several",
                                             "orphan_order.needed",
                                             "held_block.referred",
                                             "deletion_order.done"};

// Walks a message by its describe(), and reports each flag, each optional member and each list.
class MemberWalk {
 public:
  using Path = std::vector<std::string_view>;
  using Report = std::function<void(const Path& path, bool value)>;

  // With `declares`, it also enters absent members and empty lists, as if they had a default.
  static void walk(metadata::Operation& operation, bool declares, Report report) {
    MemberWalk members(declares, std::move(report));
    members.path_ = {operation_name(operation)};
    metadata::visit_kind([&](auto& request) { request.describe(members); }, operation);
  }

  void operator()(uint32_t, std::string_view name, auto&& member, auto...) { add(name, member); }
  template <class Member>
  void if_set(uint32_t, std::string_view name, Member& member) {
    path_.push_back(name);
    report_(path_, member != Member());
    if constexpr (!std::is_same_v<Member, bool>) enter(member);
    path_.pop_back();
  }
  void always(const auto&...) {}
  void any_value(const auto&...) {}
  void fixed(uint32_t, std::string_view name, auto&& member, auto...) { add(name, member); }

 private:
  MemberWalk(bool declares, Report report) : declares_(declares), report_(std::move(report)) {}

  void add(std::string_view name, auto& member) {
    path_.push_back(name);
    enter(member);
    path_.pop_back();
  }
  void enter(bool& flag) { report_(path_, flag); }
  template <class Value>
  void enter(std::optional<Value>& member) {
    report_(path_, member.has_value());
    if (member) enter_message(*member);
    if (!member) declare<Value>();
  }
  template <class Value>
  void enter(std::vector<Value>& list) {
    path_.emplace_back("several");
    report_(path_, list.size() > 1);
    path_.pop_back();
    for (auto&& element : list) enter_message(element);
    if (list.empty()) declare<Value>();
  }
  void enter(auto& member) { enter_message(member); }
  void enter_message(auto& member) {
    if constexpr (requires { member.describe(*this); }) member.describe(*this);
  }
  template <class Value>
  void declare() {
    if constexpr (std::is_default_constructible_v<Value>) {
      Value blank{};
      if (declares_) enter_message(blank);
    }
  }

  const bool declares_;
  const Report report_;
  Path path_;
};

// In the order of Operation::index().
const std::vector<metadata::Operation>& default_operations() {
  static const std::vector<metadata::Operation> kDefaults = {
#define OPERATION(type, ...) metadata::type(),
#include "core/namespace/api/operations/table.def"
  };
  return kDefaults;
}

// The value that each member has by default.
const std::map<MemberWalk::Path, bool>& default_members() {
  static const auto kMembers = [] {
    std::map<MemberWalk::Path, bool> members;
    for (metadata::Operation operation : default_operations())
      MemberWalk::walk(operation, true,
                       [&](const auto& path, bool value) { members.emplace(path, value); });
    return members;
  }();
  return kMembers;
}

std::string request_figure(const MemberWalk::Path& path) {
  return fmt::format("committed.{}", fmt::join(path, "."));
}

}  // namespace

void count_committed_requests(const RaftWatch& watch, Tally& tally) {
  std::map<MemberWalk::Path, uint64_t> counts;
  const auto count = [&](const MemberWalk::Path& path, bool value) {
    const auto usual = default_members().find(path);
    if (usual != default_members().end() && usual->second != value) ++counts[path];
  };
  for (const auto& [id, group] : watch.groups())
    for (const auto& entry : group.safety.ledger()) {
      if (!entry || entry->kind != raft::EntryKind::kNormal) continue;
      auto command = proto::decode_command(entry->payload.text());
      if (!command) continue;
      ++counts[{operation_name(command->operation)}];
      MemberWalk::walk(command->operation, false, count);
    }
  for (const auto& [path, times] : counts) tally[request_figure(path)] += times;
}

void take_stale_work(Tally& tally) {
  const auto counts = std::exchange(metadata::stale_work_counts, {});
  for (size_t i = 0; i < counts.size(); ++i)
    if (counts[i] > 0) tally[fmt::format("stale.{}", metadata::kStaleWorkNames[i])] += counts[i];
}

std::vector<CoverageGap> find_gaps(const Tally& figures) {
  std::vector<CoverageGap> gaps;
  const auto demand = [&](const std::string& figure) {
    if (figures.contains(figure)) return true;
    gaps.push_back({figure, {}});
    if (std::ranges::any_of(kOpenGapEnds, [&](auto end) { return figure.ends_with(end); }))
      gaps.back().excuse = "known and still open";
    for (const auto& [excused, reason] : kGapExcuses)
      if (excused == figure) gaps.back().excuse = reason;
    return false;
  };
  // The members below a gap are no gaps of their own.
  std::set<MemberWalk::Path> paths;
  for (const auto& operation : default_operations()) paths.insert({operation_name(operation)});
  for (const auto& [path, usual] : default_members()) paths.insert(path);
  MemberWalk::Path missed;
  for (const MemberWalk::Path& path : paths) {
    const bool is_below =
        !missed.empty() && std::ranges::mismatch(missed, path).in1 == missed.end();
    if (!is_below && !demand(request_figure(path))) missed = path;
  }
  for (const std::string_view work : metadata::kStaleWorkNames)
    demand(fmt::format("stale.{}", work));
  return gaps;
}

}  // namespace dogfs::sim
