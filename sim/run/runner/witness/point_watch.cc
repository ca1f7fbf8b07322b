#include "sim/run/runner/witness/point_watch.h"

#include <algorithm>
#include <utility>

#include "sim/world/fabric.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

// "a call" is the reply to a request that left before the watch began.
constexpr std::string_view kIdleMessages[] = {"heartbeat",   "chunk_call", "raft_probe",
                                              "find_leader", "chunk_ping", "read_clock",
                                              "echo",        "hello",      "a call"};
// More operations of one kind after one message are a loop, whose turns are alike.
constexpr uint32_t kDiskOperationsToldApart = 3;

std::string call_event(const DescribedMessage& message) {
  if (std::ranges::count(kIdleMessages, message.name) > 0) return "";
  std::string name(message.request ? message.request->name : message.name);
  if (name.starts_with("HTTP/")) return "HTTP reply";
  if (name.contains("HTTP/")) return "HTTP " + name.substr(0, name.find(' '));
  if (!message.is_reply) return name;
  return (message.error ? "refusal of " : "reply to ") + name;
}

// Empty for an operation that changes nothing.
std::string_view verb_of_disk_change(DiskOperation operation) {
  switch (operation) {
    case DiskOperation::kWrite: return "write";
    case DiskOperation::kSync:
    case DiskOperation::kSyncDirectory: return "sync";
    case DiskOperation::kTruncate: return "truncate";
    case DiskOperation::kRename: return "rename";
    case DiskOperation::kRemove: return "remove";
    default: return "";
  }
}

// "data/shards/2f/00a1-3.shard" becomes "data/shards/#/#-#.shard".
std::string without_numbers(std::string_view path) {
  std::string pattern;
  while (!path.empty()) {
    const std::string_view word = path.substr(0, path.find_first_of("/-._"));
    const bool is_number = word.find_first_not_of("0123456789abcdef") == std::string_view::npos ||
                           word.find_first_of("0123456789") != std::string_view::npos;
    pattern += is_number && !word.empty() ? "#" : word;
    pattern += path.substr(word.size(), 1);
    path.remove_prefix(std::min(path.size(), word.size() + 1));
  }
  return pattern.empty() ? "." : pattern;
}

}  // namespace

PointWatch::PointWatch(World& world) : world_(world) {
  world.fabric().on_send(this, [this](const Transmission& transmission) { sent(transmission); });
  for (const auto& host : world.hosts())
    host->disk_model().on_begin(
        [this, &node = host->name()](DiskOperation operation, std::string_view path) {
          if (const std::string_view verb = verb_of_disk_change(operation); !verb.empty())
            disk_begins(node, fmt::format("{} {}", verb, without_numbers(path)));
        });
}

PointWatch::~PointWatch() {
  world_.fabric().forget_listener(this);
  for (const auto& host : world_.hosts()) host->disk_model().on_begin({});
}

void PointWatch::sent(const Transmission& transmission) {
  const std::string& from = world_.hosts()[transmission.from_host - 1]->name();
  const std::string& to = world_.hosts()[transmission.to_host - 1]->name();
  for (const DescribedMessage& message : describer_.describe(transmission)) {
    std::string event = message.raft_message ? raft_event(transmission, *message.raft_message)
                                             : call_event(message);
    if (event.empty() || transmission.blocked) continue;
    tell({.point = {from, to, event}, .at = world_.now(), .state = nodes_[from].last_message});
    nodes_[to] = {.last_message = std::move(event)};
  }
}

void PointWatch::disk_begins(const std::string& node, std::string event) {
  NodeState& state = nodes_[node];
  const uint32_t count = std::min(++state.disk_operations[event], kDiskOperationsToldApart);
  tell({.point = {.node = node, .event = std::move(event)},
        .at = world_.now(),
        .state = fmt::format("{} {}", state.last_message, count)});
}

std::string PointWatch::raft_event(const Transmission& transmission, const raft::Message& message) {
  const GroupId group = message.envelope.group;
  if (const auto* request = std::get_if<raft::AppendRequest>(&message.body)) {
    if (request->entries.empty()) return "";
    const auto command = summarise_command(request->entries.back().payload.text());
    const std::string event = fmt::format("entry {}", command ? command->name : "of Raft");
    entries_[{transmission.from_host, transmission.to_host, group}] = {
        request->entries.back().index, event};
    return event;
  }
  if (const auto* reply = std::get_if<raft::AppendReply>(&message.body)) {
    if (reply->rejection) return "refusal of entries";
    const auto sent = entries_.find({transmission.to_host, transmission.from_host, group});
    if (sent == entries_.end() || reply->match < sent->second.last) return "";
    return "reply to " + entries_.extract(sent).mapped().event;
  }
  if (const auto* request = std::get_if<raft::VoteRequest>(&message.body))
    return request->pre_vote ? "pre-vote request" : "vote request";
  if (const auto* reply = std::get_if<raft::VoteReply>(&message.body))
    return reply->pre_vote ? "pre-vote" : "vote";
  return "hand-over";
}

void PointWatch::tell(SeenPoint seen) {
  seen.step = step_;
  const Point first = seen.point;
  for (Listening& listening : listeners_) {
    seen.point.nth = ++listening.counts[first];
    listening.listener(seen);
  }
}

}  // namespace dogfs::sim
