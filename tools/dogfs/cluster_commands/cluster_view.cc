#include "tools/dogfs/cluster_commands/cluster_view.h"

#include <algorithm>

#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "core/base/words.h"
#include "core/env/deadline.h"
#include "nodes/transport/members/lost_log.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/text/table.h"
#include "tools/dogfs/cluster_commands/cluster_faults.h"
#include "tools/dogfs/cluster_commands/cluster_log.h"
#include "tools/dogfs/local_cluster/local_gateway.h"

namespace dogfs::tool {
namespace {

using nlohmann::json;

constexpr Duration kAskLimit = 3s;

Task<Result<std::vector<nodes::MetadataServer>>> ask_servers(nodes::Client& client) {
  co_return co_await client.metadata_status();
}

void show_failed_disks(Output& output, const ClusterView& view) {
  for (const auto& node : view.nodes)
    for (const auto& disk : node.failed_disks)
      output.line(
          fmt::format("{}: disk {} has FAILED: {}", node.node.name, disk.directory, disk.failure));
}

// Bytes in shards and logs, those awaiting deletion too, for each byte of a file.
std::optional<double> amplification(const nodes::ClusterStatus& status) {
  if (status.file_bytes == 0) return std::nullopt;
  const uint64_t stored = status.counters.placed_bytes + status.counters.garbage_bytes;
  return static_cast<double>(stored) / static_cast<double>(status.file_bytes);
}

// The part of the sealed blocks of packs that no file refers to; what open ones hold blurs it.
std::optional<double> pack_garbage(const metadata::Counters& count) {
  if (count.pack_bytes == 0) return std::nullopt;
  const uint64_t live = std::min(count.packed_bytes, count.pack_bytes);
  return 1 - static_cast<double>(live) / static_cast<double>(count.pack_bytes);
}

void add_contents(Table& summary, const nodes::ClusterStatus& status) {
  const auto& count = status.counters;
  summary.add({"files", fmt::format("{} in {}", count.files,
                                    counted(count.directories, "directory", "directories"))});
  summary.add(
      {"blocks", fmt::format("{}, {} below full width; up to {} to be deleted", count.blocks,
                             count.blocks_below_full_width, size_in_words(count.garbage_bytes))});
  const auto more = amplification(status);
  const auto garbage = pack_garbage(count);
  if (!more) return;
  summary.add(
      {"space",
       fmt::format("{} of files, {} in blocks, space amplification {:.2f}{}",
                   size_in_words(status.file_bytes), size_in_words(count.block_bytes), *more,
                   garbage ? fmt::format("; {:.0f}% of packs is garbage", 100 * *garbage) : "")});
}

// Space that comes back by itself.
void add_freeing(Table& summary, const nodes::MetadataServerStatus& status) {
  if (status.waiting_bytes > 0)
    summary.add(
        {"removed",
         fmt::format("{} on disks will be freed, from {} to {} from now; sooner if space is short",
                     size_in_words(status.waiting_bytes),
                     seconds_in_words(status.next_ordered_seconds),
                     seconds_in_words(status.last_ordered_seconds))});
  if (status.ordered_bytes > 0) summary.add({"freeing", size_in_words(status.ordered_bytes)});
  if (status.compacted_blocks > 0)
    summary.add({"packs", fmt::format("{} compacted and {} moved since the servers started",
                                      counted(status.compacted_blocks, "block"),
                                      size_in_words(status.compacted_bytes))});
}

void show_summary(Output& output, const LocalCluster& cluster, const ClusterView& view) {
  Table summary({Table::Column{}, Table::Column{}});
  const std::string version =
      view.status ? fmt::format(", version {}", view.status->settings.cluster_version) : "";
  summary.add(
      {"cluster", fmt::format("{:016x}, policy {}, blocks of {}{}, in {}", cluster.cluster().value,
                              cluster.policy(), size_in_words(cluster.block_bytes()), version,
                              cluster.directory().string())});
  const NodeView* leader = view.leader();
  summary.add({"leader", leader == nullptr ? "none"
                                           : fmt::format("{}, term {}", leader->node.name,
                                                         leader->metadata->term)});
  if (view.status) add_contents(summary, *view.status);
  if (leader != nullptr) add_freeing(summary, *leader->metadata);
  summary.print(output);
}

std::string state_of(const GatewayState& gateway) {
  if (!gateway.pid) return "down";
  return gateway.listens ? "live" : "silent";
}

// Empty when the gateway is live.
std::string advice_for(const GatewayState& gateway, const LocalCluster& cluster) {
  if (gateway.listens) return "";
  const std::string complaint = last_complaint(gateway_process(cluster));
  const std::string why = complaint.empty() ? "" : fmt::format("; its log: {}", complaint);
  if (gateway.pid) return "it runs, but does not listen" + why;
  return fmt::format("dogfs cluster start {}{}", kGatewayName, why);
}

void show_servers(Output& output, const LocalCluster& cluster, const ClusterView& view) {
  constexpr auto kRight = Table::Align::kRight;
  const auto pid_text = [](std::optional<int> pid) { return pid ? fmt::to_string(*pid) : "-"; };
  Table servers(
      {{"NAME"}, {"PID", kRight}, {"ROLE"}, {"STATE"}, {"ADDRESS"}, {"DISK FREE", kRight}});
  for (const auto& node : view.nodes)
    servers.add(
        {node.node.name, pid_text(node.pid), node.role(), node.state(),
         node.node.address.to_string(),
         node.known && !node.node.metadata() ? size_in_words(node.known->free_bytes()) : "-"});
  const auto gateway = gateway_state(cluster);
  if (gateway)
    servers.add({std::string(kGatewayName), pid_text(gateway->pid), "gateway", state_of(*gateway),
                 gateway->address ? gateway->address->to_string() : "-", "-"});
  servers.print(output);
  show_failed_disks(output, view);
  for (const auto& node : view.nodes)
    if (2 * node.cut_off_from.size() >= view.nodes.size())  // the smaller side
      output.line(
          fmt::format("{} is cut off from {}", node.node.name, fmt::join(node.cut_off_from, ", ")));
  if (is_paused(cluster, std::string(kGatewayName)))
    output.line(fmt::format("{0} is paused: dogfs cluster heal {0}", kGatewayName));
  for (const auto& node : view.nodes)
    if (const std::string advice = node.advice(); !advice.empty())
      output.line(fmt::format("{} is {}: {}", node.node.name, node.state(), advice));
  if (gateway && !gateway->listens)
    output.line(fmt::format("{} is {}: {}", kGatewayName, state_of(*gateway),
                            advice_for(*gateway, cluster)));
}

// Not of type "node": scripts take those lines for the metadata and chunk servers.
json gateway_line(const GatewayState& gateway, const LocalCluster& cluster) {
  return {{"type", "gateway"},
          {"name", kGatewayName},
          {"running", gateway.pid.has_value()},
          {"pid", gateway.pid ? json(*gateway.pid) : json()},
          {"role", "gateway"},
          {"state", state_of(gateway)},
          {"advice", advice_for(gateway, cluster)},
          {"address", gateway.address ? json(gateway.address->to_string()) : json()}};
}

json cluster_line(const LocalCluster& cluster, const ClusterView& view) {
  json line{{"type", "cluster"},
            {"cluster", fmt::format("{:016x}", cluster.cluster().value)},
            {"directory", cluster.directory().string()},
            {"policy", cluster.policy()},
            {"block_bytes", cluster.block_bytes()},
            {"whole", view.whole()}};
  const NodeView* leader = view.leader();
  line["leader"] = leader == nullptr ? json() : json(leader->node.name);
  line["version"] = view.status ? json(view.status->settings.cluster_version) : json();
  line["term"] = leader == nullptr ? json() : json(leader->metadata->term.value);
  const auto count = [&](const char* key, uint64_t metadata::Counters::* counter) {
    line[key] = view.status ? json(view.status->counters.*counter) : json();
  };
  count("files", &metadata::Counters::files);
  count("directories", &metadata::Counters::directories);
  count("blocks", &metadata::Counters::blocks);
  count("blocks_below_full_width", &metadata::Counters::blocks_below_full_width);
  count("garbage_blocks", &metadata::Counters::garbage_blocks);
  count("garbage_bytes", &metadata::Counters::garbage_bytes);
  count("placed_bytes", &metadata::Counters::placed_bytes);
  count("pack_bytes", &metadata::Counters::pack_bytes);
  count("packed_bytes", &metadata::Counters::packed_bytes);
  count("block_bytes", &metadata::Counters::block_bytes);
  count("known_blocks", &metadata::Counters::known_blocks);
  count("stand_in_blocks", &metadata::Counters::stand_in_blocks);
  count("converting_blocks", &metadata::Counters::converting_blocks);
  line["file_bytes"] = view.status ? json(view.status->file_bytes) : json();
  const auto more = view.status ? amplification(*view.status) : std::nullopt;
  line["space_amplification"] = more ? json(*more) : json();
  const auto garbage = view.status ? pack_garbage(view.status->counters) : std::nullopt;
  line["pack_garbage"] = garbage ? json(*garbage) : json();
  line["compacted_blocks"] = leader ? json(leader->metadata->compacted_blocks) : json();
  line["compacted_bytes"] = leader ? json(leader->metadata->compacted_bytes) : json();
  const auto freeing = [&](const char* key, uint64_t nodes::MetadataServerStatus::* value) {
    line[key] = leader ? json((*leader->metadata).*value) : json();
  };
  freeing("waiting_bytes", &nodes::MetadataServerStatus::waiting_bytes);
  freeing("ordered_bytes", &nodes::MetadataServerStatus::ordered_bytes);
  freeing("next_ordered_seconds", &nodes::MetadataServerStatus::next_ordered_seconds);
  freeing("last_ordered_seconds", &nodes::MetadataServerStatus::last_ordered_seconds);
  return line;
}

json node_line(const NodeView& node) {
  json failed = json::array();
  for (const auto& disk : node.failed_disks)
    failed.push_back({{"directory", disk.directory}, {"failure", disk.failure}});
  return {{"disks", node.known ? json(node.known->disks) : json()},
          {"failed_disks", failed},
          {"type", "node"},
          {"name", node.node.name},
          {"kind", node.node.metadata() ? "metadata" : "chunk"},
          {"running", node.pid.has_value() || node.unknown_process},
          {"pid", node.pid ? json(*node.pid) : json()},
          {"role", node.role()},
          {"state", node.state()},
          {"advice", node.advice()},
          {"cut_off_from", node.cut_off_from},
          {"address", node.node.address.to_string()},
          {"used_bytes", node.known ? json(node.known->used_bytes) : json()},
          {"capacity_bytes", node.known ? json(node.known->capacity_bytes) : json()}};
}

}  // namespace

std::string NodeView::role() const {
  if (!node.metadata()) return "chunk";
  return metadata ? metadata->role : "";
}

std::string NodeView::state() const {
  if (!pid && !unknown_process) return "down";
  if (paused) return "paused";
  if (node.metadata() && !metadata) return "silent";
  if (node.metadata() && known && known->state == placement::NodeState::kDraining) return "removed";
  if (node.metadata() && metadata->lost_log) return "damaged";
  if (node.metadata() && !metadata->voter) return "blank";
  // Others are sent to where the cluster map says.
  if (known && known->address != node.address.to_string()) return "joining";
  // It may vote as far as it knows: with a leader that it does not hear it counts for nothing.
  if (node.metadata()) return metadata->leader ? "live" : "silent";
  if (!known) return led ? "joining" : "unknown";
  return std::string(placement::state_name(known->state));
}

std::string NodeView::advice() const {
  const std::string now = state();
  if (now == "live") return "";
  if (now == "paused") return "dogfs cluster heal " + node.name;
  if (now == "damaged")
    return fmt::format("{}. {}", nodes::lost_log_text("it", *metadata->lost_log),
                       nodes::kLostLogAdvice);
  if (now != "down" && !cut_off_from.empty())
    return "the cluster is partitioned; dogfs cluster heal";
  const std::string why = complaint.empty() ? "" : fmt::format("; its log: {}", complaint);
  const bool unused = led && (!known || known->state == placement::NodeState::kGone);
  if (now == "down" && unused && !node.metadata())
    return fmt::format("the cluster does without it; to use it: dogfs cluster start {}{}",
                       node.name, why);
  if (now == "down") return fmt::format("dogfs cluster start {}{}", node.name, why);
  if (now == "removed") return "dogfs admin add " + node.address.to_string();
  if (now == "draining")
    return fmt::format("it is being emptied; dogfs admin drain {} waits for the end", node.name);
  if (now == "blank") return fmt::format("it has no vote yet{}", why);
  if (now == "joining") return fmt::format("it runs and has not joined the cluster{}", why);
  if (now == "unknown") return "no metadata server leads that could tell";
  if (now == "silent")
    return fmt::format("it runs, and does not answer or hears of no leader{}", why);
  return fmt::format("the leader does not hear of it{}", why);
}

const NodeView* ClusterView::leader() const {
  const NodeView* newest = nullptr;  // one that was deposed may not know it yet
  for (const auto& node : nodes)
    if (node.metadata && node.metadata->role == "leader" &&
        (newest == nullptr || newest->metadata->term < node.metadata->term))
      newest = &node;
  return newest;
}

bool ClusterView::whole() const { return leader() != nullptr && status && missing().empty(); }

bool ClusterView::settled() const {
  return leader() != nullptr && status && std::ranges::all_of(nodes, [](const NodeView& node) {
           const std::string state = node.state();
           return state == "live" || state == "draining" || state == "blank" ||
                  state == "damaged" || state == "removed";
         });
}

std::string ClusterView::missing() const {
  std::string text;
  for (const auto& node : nodes)
    if (const std::string state = node.state();
        state != "live" && state != "draining" && state != "removed")
      text += fmt::format("{}{} is {}", text.empty() ? "" : ", ", node.node.name, state);
  return text;
}

Task<ClusterView> observe(Env& env, nodes::Client& client, LocalCluster cluster) {
  ClusterView view;
  for (const auto& node : cluster.nodes()) view.nodes.push_back({.node = node});
  auto answers = co_await within(env, kAskLimit, ask_servers(client));
  if (answers)
    for (const auto& server : *answers)
      for (auto& node : view.nodes)
        if (node.node.address == server.address && server.status) node.metadata = *server.status;
  if (view.leader() != nullptr) {
    auto status = co_await within(env, kAskLimit, client.cluster_status());
    if (status) view.status = std::move(*status);
  }
  for (auto& node : view.nodes) {
    node.pid = cluster.process(node.node).running();
    node.unknown_process = !node.pid && cluster.data_in_use(node.node);
    node.paused = is_paused(cluster, node.node.name);
    node.cut_off_from = cut_off_from(cluster, node.node.name);
    node.led = view.status.has_value();
    if (!view.status) continue;
    if (const auto* known = view.status->map.find(std::string_view(node.node.name)))
      node.known = *known;
    if (!node.known || view.leader() == nullptr) continue;
    for (const auto& disk : view.leader()->metadata->failed_disks)
      if (disk.node == node.known->id) node.failed_disks.push_back(disk);
  }
  for (auto& node : view.nodes)
    if (node.state() != "live") node.complaint = last_complaint(cluster.process(node.node));
  co_return view;
}

void report_step(Output& output, std::string_view name, const std::string& done) {
  output.object({{"name", name}, {"done", done}});
  output.line(fmt::format("{:<10} {}", name, done));
}

void show(Output& output, const LocalCluster& cluster, const ClusterView& view) {
  if (!output.json()) {
    show_summary(output, cluster, view);
    output.line("");
    show_servers(output, cluster, view);
    return;
  }
  output.object(cluster_line(cluster, view));
  for (const auto& node : view.nodes) output.object(node_line(node));
  if (const auto gateway = gateway_state(cluster)) output.object(gateway_line(*gateway, cluster));
}

}  // namespace dogfs::tool
