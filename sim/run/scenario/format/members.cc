#include "sim/run/scenario/format/members.h"

#include <algorithm>
#include <initializer_list>

#include <nlohmann/json.hpp>

#include "sim/check/appends.h"
#include "sim/run/scenario/fault_words.h"
#include "sim/run/scenario/format/fields.h"
#include "sim/run/scenario/format/step_json.h"
#include "sim/run/scenario/steps.h"

namespace dogfs::sim {
namespace {

using nlohmann::ordered_json;

constexpr Duration kTimeAfterLastStep = 15s;
constexpr Duration kLatestRepetition = Duration::max() / 4;  // keeps sums of times in range

void cluster_members(Fields field, ClusterShape& shape) {
  field("metadata", shape.metadata);
  field("chunk", shape.chunk);
  field("policy", shape.policy);
  field("newcomers", shape.newcomers);
  field("newcomers_at", shape.newcomers_at);
  field("successors", shape.successors);
  field("numeric_addresses", shape.numeric_addresses);
  field("disks", shape.disks);
  field("uneven_disks", shape.uneven_disks);
  field("zones", shape.zones);
  field("zone_sizes", shape.zone_sizes);
  if (shape.zones == 0) shape.zones = static_cast<uint32_t>(shape.zone_sizes.size());
  field("site_latency", shape.site_latency);
  field.size("block", shape.block_bytes);
  field.size("cell", shape.cell_bytes);
  field.size("inline", shape.inline_bytes);
  field.size("scrub", shape.scrub_bytes_per_second);
  field("version", shape.version);
  field("older_build", shape.older_build);
  field("older_servers", shape.older_servers);
  field.size("snapshot_after", shape.snapshot_after_bytes);
  field("log_tail", shape.log_tail);
  field("tick", shape.tick);
  field("latency_max", shape.latency_max);
  field("processor_slowdown", shape.processor_slowdown);
  field("connection_timeout", shape.connection_timeout);
  field("session_silence", shape.session_silence);
  field("lease_silence", shape.lease_silence);
  field("claim_silence", shape.claim_silence);
  field("operation_limit", shape.operation_limit);
  field("removal_step", shape.removal_step);
  field("deletion_grace", shape.deletion_grace);
  field("rebuild_after", shape.rebuild_after);
  field("drift_ppm", shape.drift_ppm_max);
  field("metadata_drift_ppm", shape.metadata_drift_ppm);
  field("lease_drift_percent", shape.lease_drift_percent);
  field("pack", shape.pack);
  field("copy_step_blocks", shape.copy_step_blocks);
  field("known_content", shape.known_content);
  field("stand_ins", shape.stand_ins);
  field("append_idle", shape.append_idle);
  field("cold_after", shape.cold_after);
  field.size("compaction", shape.compaction_bytes_per_second);
  field("compact_after", shape.compact_after);
  field("buggify", shape.buggify);
}

void network_members(Fields field, NetworkShape& network) {
  field.bit_rate("client_rate", network.client_bits_per_second);
  field("client_round_trip", network.client_round_trip);
  field.bit_rate("server_rate", network.server_bits_per_second);
  field("sites", network.sites);
  field("site_round_trip", network.site_round_trip);
  field("queue", network.queue);
}

void site_members(Fields field, NetworkSite& site) {
  field("name", site.name);
  field("nodes", site.nodes);
}

void group_members(Fields field, Partitioning& groups) {
  field("count", groups.count);
  field("early", groups.early);
  field("moves", groups.moves);
  field("auto", groups.automatic);
  field("every", groups.every);
  field("stripe_names", groups.stripe_names);
  field("split_rows", groups.split_rows);
  field("upgrade_at", groups.upgrade_at);
  field("names", groups.names);
  field("quota", groups.quota);
  field("trash", groups.trash);
  field("replace_after", groups.replace_after);
  field("machines", groups.machines);
  field("zones", groups.zones);
  groups.every = std::max<Duration>(groups.every, 1ms);
}

void mix_members(Fields field, Mix& mix) {
  field("put", mix.put);
  field("get", mix.get);
  field("stat", mix.stat);
  field("list", mix.list);
  field("mkdir", mix.mkdir);
  field("rename", mix.rename);
  field("remove", mix.remove);
  field("copy", mix.copy);
  field("truncate", mix.truncate);
  field("concatenate", mix.concatenate);
  field("quota", mix.quota);
  field("use", mix.use);
  field("attributes", mix.attributes);
  field("replace", mix.replace);
}

void workload_members(Fields field, Workload& load) {
  field("clients", load.clients);
  field("site", load.site);
  field("at_once", load.at_once);
  field("from", load.from);
  field("until", load.until);
  field("think", load.think);
  field.sizes("size", load.size_min, load.size_max);
  field("paths", load.paths);
  field("depth", load.depth);
  field("names", load.names);
  field("contents", load.contents);
  field("rate", load.rate);
  field("under_way_max", load.under_way_max);
}

void load_members(Fields field, Appending& load) {
  field("clients", load.clients);
  field("site", load.site);
  field("at_once", load.at_once);
  field("files", load.files);
  field.size("record", load.size_max);
  field("think", load.think);
  field("until", load.until);
  load.size_max = std::max<uint64_t>(load.size_max, kRecordBytesMin);
}

void load_members(Fields field, Reading& load) {
  field("clients", load.clients);
  field("site", load.site);
  field("think", load.think);
  field("until", load.until);
  field("encrypted", load.encrypted);
  load.think = std::max<Duration>(load.think, 1ms);
}

void load_members(Fields field, Objects& load) {
  field("clients", load.clients);
  field("site", load.site);
  field("gateways", load.gateways);
  field("keys", load.keys);
  field.size("size", load.size_max);
  field("parts", load.parts);
  field("expiring_key", load.expiring_key);
  field("steady", load.steady);
  field("think", load.think);
  field("until", load.until);
}

void load_members(Fields field, Mixed& load) {
  field("clients", load.clients);
  field("think", load.think);
  field("change_every", load.change_every);
  field("until", load.until);
  load.think = std::max<Duration>(load.think, 1ms);
  load.change_every = std::max<Duration>(load.change_every, 1ms);
}

void load_members(Fields field, Mounts& load) {
  field("clients", load.clients);
  field("at_once", load.at_once);
  field("think", load.think);
  field("until", load.until);
  field("timeout", load.timeout);
  field("trash", load.trash);
  field("hard", load.hard);
  load.think = std::max<Duration>(load.think, 1ms);
}

void aging_members(Fields field, Aging& aging) {
  field("files", aging.files);
  field.sizes("size", aging.size_min, aging.size_max);
  field("months", aging.months);
  field("churn_percent", aging.churn_percent);
  field("trash", aging.trash);
  field("full_in", aging.full_in);
  field("policy", aging.policy);
  field("policy_in", aging.policy_in);
  field("raw_percent_max", aging.raw_percent_max);
  field("snapshots", aging.snapshots);
  field("services", aging.services);
}

void security_members(Fields field, Scenario& scenario) {
  constexpr std::string_view kModes[] = {"off", "required", "moved"};
  field.choice("mode", scenario.cluster.security, kModes);
  field("capability_period", scenario.cluster.capability_period);
  field("users", scenario.cluster.users);
  field("move_at", scenario.guarding.move_at);
  field("change_every", scenario.guarding.change_every);
  field("intrude_every", scenario.guarding.intrude_every);
  field("key_makers", scenario.guarding.key_makers);
}

void expectation_members(Fields field, Expectation& expect) {
  field("linearizable", expect.linearizable);
  field("durable", expect.durable);
  field("riskiest_first", expect.riskiest_first);
  field("operations_min", expect.operations_min);
  field("write_gap_max", expect.write_gap_max);
  field("elections_max", expect.elections_max);
  field("heals_within", expect.heals_within);
}

void service_members(Fields field, ServiceLimit& limit) {
  constexpr std::string_view kWindows[] = {"run", "calm", "faults", "recovery"};
  field.choice("during", limit.during, kWindows);
  field("fault_at", limit.fault_at);
  field("from", limit.from);
  field("until", limit.until);
  field("settle", limit.settle);
  field("operation", limit.operation);
  field("each_client", limit.each_client);
  field("rate_min", limit.rate_min);
  field("rate_percent_min", limit.rate_percent_min);
  field("median_max", limit.median_max);
  field("median_percent_max", limit.median_percent_max);
  field("p99_max", limit.p99_max);
  field("p99_percent_max", limit.p99_percent_max);
  field("pause_max", limit.pause_max);
  field("pause_beyond_election_max", limit.pause_beyond_election_max);
  field("refused_max", limit.refused_max);
  field("unknown_max", limit.unknown_max);
  field("excuses_open_blocks", limit.excuses_open_blocks);
}

void title_members(Fields field, Scenario& scenario) {
  field("name", scenario.name);
  field("description", scenario.description);
  field("source", scenario.source);
  field("catches", scenario.catches);
  field("seed", scenario.seed);
}

void course_members(Fields field, Scenario& scenario) {
  constexpr std::string_view kDrills[] = {
      "",      "maintenance", "rollback", "recovery",   "orphans",    "backlog",       "lost_group",
      "clock", "protection",  "memory",   "large_disk", "full_disks", "open_block",    "layout",
      "wire",  "sites",       "damage",   "import",     "program",    "running_mounts"};
  field("budget", scenario.within_budget);
  field("operator_every", scenario.operator_every);
  field("drain_every", scenario.drain_every);
  field("status_every", scenario.status_every);
  field("inline_every", scenario.inline_every);
  field("backup_every", scenario.backup_every);
  field("convert_every", scenario.convert_every);
  field("tree_snapshot_every", scenario.tree_snapshot_every);
  field("restore_every", scenario.restore_every);
  field("event_every", scenario.event_every);
  field.choice("drill", scenario.drill, kDrills);
  field("faults_until", scenario.faults_until);
  field("until", scenario.until);
}

// How JSON spells a fault: as a member named `key`, plus `disk_fault` for a disk fault.
struct FaultForm {
  FaultKind kind;
  const char* key;
  const char* disk_fault = "";
  const char* amount = nullptr;  // the name of the member with a disk fault's amount
  uint64_t usual_amount = 0;
};

constexpr FaultForm kFaultForms[] = {
    {FaultKind::kKill, "kill"},
    {FaultKind::kPowerLoss, "power_loss"},
    {FaultKind::kPause, "pause"},
    {FaultKind::kSlowProcessor, "slow_processor"},
    {FaultKind::kPartition, "partition"},
    {FaultKind::kClog, "slow_links"},
    {FaultKind::kStop, "stop"},
    {FaultKind::kFirewall, "firewall"},
    {FaultKind::kPacketLoss, "packet_loss"},
    {FaultKind::kBandwidth, "bandwidth"},
    {FaultKind::kCorruption, "corruption"},
    {FaultKind::kMtu, "mtu"},
    {FaultKind::kSlowNames, "slow_names"},
    {FaultKind::kNewAddress, "new_address"},
    {FaultKind::kUpgrade, "upgrade"},
    {FaultKind::kRollBack, "roll_back"},
    {FaultKind::kAdminUpgrade, "admin"},
    {FaultKind::kReset, "reset"},
    {FaultKind::kWallClock, "clock"},
    {FaultKind::kDiskErrors, "disk", "errors", "per_million", 100'000},
    {FaultKind::kDiskSlow, "disk", "slow", "factor", 20},
    {FaultKind::kFailedSync, "disk", "failed-sync", "count", 1},
    {FaultKind::kMisdirectedWrite, "disk", "misdirected-write", "count", 1},
    {FaultKind::kDiskStall, "disk", "stall"},
    {FaultKind::kBitRot, "disk", "bit-rot", "sectors", 1},
    {FaultKind::kSectorErrors, "disk", "sector-errors", "sectors", 1},
    {FaultKind::kLostDisk, "disk", "lost"},
    {FaultKind::kDeadDisk, "disk", "dead"},
    {FaultKind::kDiskFull, "disk", "full"},
    {FaultKind::kMissingMount, "disk", "unmounted"},
};

const FaultForm& form_of(FaultKind kind) {
  return *std::ranges::find(kFaultForms, kind, &FaultForm::kind);
}

bool has_details(FaultKind kind) {
  return kind != FaultKind::kKill && kind != FaultKind::kPowerLoss && kind != FaultKind::kPause &&
         kind != FaultKind::kReset && kind != FaultKind::kAdminUpgrade &&
         kind != FaultKind::kNewAddress && kind != FaultKind::kStop &&
         kind != FaultKind::kFirewall && !changes_build(kind);
}

// Reads or writes the members of the object under a fault's key.
void detail_members(Fields field, Fault& fault) {
  constexpr std::string_view kDirections[] = {"both", "in", "out"};
  if (fault.kind == FaultKind::kPartition) {
    field.nodes("isolate", fault.victim);
    field.nodes("from", fault.peer);
    return field.choice("direction", fault.direction, kDirections);
  }
  field.nodes("node", fault.victim);
  if (fault.kind == FaultKind::kSlowProcessor) return field("factor", fault.amount);
  if (fault.kind == FaultKind::kSlowNames) return field.milliseconds("delay", fault.amount);
  if (degrades_links(fault.kind)) {
    field.nodes("peer", fault.peer);
    field.choice("direction", fault.direction, kDirections);
    if (fault.kind == FaultKind::kClog) return field.milliseconds("latency", fault.amount);
    if (fault.kind == FaultKind::kBandwidth) return field.size("per_second", fault.amount);
    if (fault.kind == FaultKind::kMtu) return field("bytes", fault.amount);
    return field.share("share", fault.amount);
  }
  if (fault.kind == FaultKind::kWallClock)
    return field.milliseconds("jump", fault.amount, fault.backwards);
  const FaultForm& form = form_of(fault.kind);
  std::string word(form.disk_fault);
  field("fault", word);
  if (fault.kind == FaultKind::kDiskFull) field.size("room", fault.amount);
  if (form.amount != nullptr) field(form.amount, fault.amount);
}

void step_members(Fields field, std::map<FaultStep, Duration>& after) {
  for (size_t i = 0; i < std::size(kFaultStepNames); ++i) {
    const auto step = static_cast<FaultStep>(i);
    std::optional<Duration> delay;
    if (after.contains(step)) delay = after.at(step);
    field(("after_" + std::string(step_name(step))).c_str(), delay);
    if (delay) after[step] = *delay;
  }
}

void fault_members(Fields field, Fault& fault) {
  if (fault.kind == FaultKind::kReset)
    field("reset", fault.amount);
  else if (std::string command = "upgrade"; fault.kind == FaultKind::kAdminUpgrade)
    field("admin", command);
  else if (!has_details(fault.kind))
    field.nodes(form_of(fault.kind).key, fault.victim);
  if (fault.kind == FaultKind::kKill || fault.kind == FaultKind::kPowerLoss)
    field("disk_operation", fault.amount);
  field("for", fault.duration);
  field("every", fault.every);
  field("times", fault.times);
  field("until", fault.until);
  step_members(field, fault.after);
  field("exempt", fault.exempt);
}

template <class T>
using Members = void (*)(Fields, T&);

template <class T>
void read_member(const ordered_json& from, const char* name, Members<T> members, T& into) {
  if (from.contains(name)) members(Fields::reading(from.at(name)), into);
}

// Converts `value` to JSON, with only the members that are `required` or differ from `usual`.
template <class T>
ordered_json written(Members<T> members, T value, std::initializer_list<std::string_view> required,
                     T usual = {}) {
  ordered_json all = ordered_json::object();
  ordered_json defaults = all;
  ordered_json kept = all;
  members(Fields::writing(all), value);
  members(Fields::writing(defaults), usual);
  for (const auto& [name, member] : all.items())
    if (std::ranges::count(required, name) > 0 || defaults[name] != member) kept[name] = member;
  return kept;
}

ClusterShape cluster_from(const ordered_json& from) {
  ClusterShape shape = from.value("settings", "") == "product" ? product_shape() : ClusterShape();
  cluster_members(Fields::reading(from), shape);
  for (const ordered_json& site : from.value("sites", ordered_json::array()))
    site_members(Fields::reading(site), shape.sites.emplace_back());
  if (!from.contains("network")) return shape;
  if (const ordered_json& network = from.at("network"); network.is_string())
    shape.network = parse_network(network.get<std::string>()).value();
  else
    network_members(Fields::reading(network), shape.network.emplace());
  return shape;
}

ordered_json network_json(const NetworkShape& network) {
  for (const NamedNetwork& named : named_networks())
    if (named.shape == network) return std::string(named.name);
  return written(network_members, network, {});
}

void write_cluster(const Scenario& scenario, ordered_json& file) {
  const ClusterShape& shape = scenario.cluster;
  Scenario usual;
  if (!shape.scaled) usual.cluster = product_shape();
  file["cluster"] = written(cluster_members, shape, {"metadata", "chunk", "policy"}, usual.cluster);
  if (!shape.scaled) file["cluster"]["settings"] = "product";
  if (shape.network) file["cluster"]["network"] = network_json(*shape.network);
  for (const NetworkSite& site : shape.sites)
    file["cluster"]["sites"].push_back(written(site_members, site, {}));
  if (shape.groups.count > 1) file["groups"] = written(group_members, shape.groups, {});
  if (!written(security_members, scenario, {}, usual).empty())
    file["security"] = written(security_members, scenario, {"mode"}, usual);
}

void write_clients(const Scenario& scenario, ordered_json& file) {
  file["workload"] = ordered_json::array();
  for (const Workload& load : scenario.workload) {
    ordered_json& out = file["workload"].emplace_back(written(workload_members, load, {"clients"}));
    out["mix"] = written(mix_members, load.mix, {});
  }
  for_each_load([&](const char* name, auto member) {
    if ((scenario.*member).clients > 0)
      file[name] = written(load_members, scenario.*member, {"until"});
  });
}

void write_steps(const Scenario& scenario, ordered_json& file) {
  for (const char* name : {"workload", "faults"})
    if (file.at(name).empty()) file.erase(name);
  if (scenario.step_clients != kStepClientsDefault) file["step_clients"] = scenario.step_clients;
  file["steps"] = ordered_json::array();
  for (const ScenarioStep& step : scenario.steps) file["steps"].push_back(step_json(step));
}

// Moves the default ends of the faults and of the run behind the last fault that states its own
// end. Returns how much later than usual the faults end.
Duration make_room_for_faults(const ordered_json& file, Scenario& scenario) {
  if (file.contains("faults_until")) return 0s;
  const Duration usual = scenario.faults_until;
  // Steps without other clients need no time to show that the service has recovered.
  bool only_steps = scenario.step_clients > 0 && scenario.faults.empty() &&
                    file.value("workload", ordered_json::array()).empty();
  for_each_load([&](const char* name, auto) { only_steps = only_steps && !file.contains(name); });
  Duration end = only_steps ? kTimeAfterLastStep : usual;
  for (const ScenarioStep& step : scenario.steps)
    end = std::max(end, step.at + step.fault.duration.value_or(0s) + kTimeAfterLastStep);
  for (const Fault& fault : scenario.faults) {
    const Duration last =
        fault.times || fault.until ? times_of(fault, kLatestRepetition).back() : fault.at;
    if (fault.duration)
      end = std::max(end, last + *fault.duration);
    else if (last > fault.at)
      end = std::max(end, last + 1ms);
  }
  if (!file.contains("until")) scenario.until = only_steps ? end : scenario.until + end - usual;
  scenario.faults_until = std::min(end, scenario.until);
  return std::max(scenario.faults_until, usual) - usual;
}

}  // namespace

Fault fault_from(const ordered_json& from) {
  if (from.contains("clog")) {  // the older name
    ordered_json renamed = from;
    renamed["slow_links"] = from.at("clog");
    renamed.erase("clog");
    return fault_from(renamed);
  }
  for (const FaultWord& each : kFaultWords) {
    const std::string key(each.word);
    if (!from.contains(key) || from.at(key).is_object()) continue;
    Fault fault{.kind = each.kind,
                .victim = {},
                .peer = {},
                .direction = each.direction,
                .amount = each.amount};
    Fields::reading(from)("at", fault.at);
    Fields::reading(from).nodes(key.c_str(), fault.victim);
    fault_members(Fields::reading(from), fault);
    return fault;
  }
  const FaultForm& form = *std::ranges::find_if(kFaultForms, [&](const FaultForm& each) {
    return from.contains(each.key) &&
           (*each.disk_fault == '\0' ||
            from.at(each.key).at("fault").get<std::string>() == each.disk_fault);
  });
  Fault fault{.kind = form.kind, .victim = {}, .peer = {}, .amount = form.usual_amount};
  Fields::reading(from)("at", fault.at);
  fault_members(Fields::reading(from), fault);
  if (has_details(form.kind)) read_member(from, form.key, detail_members, fault);
  return fault;
}

ordered_json fault_json(const Fault& fault, bool lasting) {
  const FaultForm& form = form_of(fault.kind);
  const Fault usual{.kind = fault.kind, .victim = {}, .peer = {}, .amount = form.usual_amount};
  ordered_json out = ordered_json::object();
  if (!lasting) out["at"] = duration_text(fault.at);
  if (has_details(fault.kind))
    out[form.key] = written(detail_members, fault,
                            {"fault", "latency", "jump", "share", "per_second", "delay"}, usual);
  out.update(written(fault_members, fault, {"admin"}, usual));
  return out;
}

Scenario scenario_from(const ordered_json& file) {
  const auto list = [](const ordered_json& from, const char* name) {
    return from.value(name, ordered_json::array());
  };
  Scenario scenario;
  title_members(Fields::reading(file), scenario);
  course_members(Fields::reading(file), scenario);
  for (const auto& fault : list(file, "faults")) scenario.faults.push_back(fault_from(fault));
  for (const auto& step : list(file, "steps")) scenario.steps.push_back(step_from(step));
  scenario.step_clients =
      file.value("step_clients", file.contains("steps") ? kStepClientsDefault : 0);
  const Duration longer = make_room_for_faults(file, scenario);
  scenario.cluster = cluster_from(file.at("cluster"));
  read_member(file, "groups", group_members, scenario.cluster.groups);
  read_member(file, "aging", aging_members, scenario.aging);
  read_member(file, "security", security_members, scenario);
  for_each_load([&](const char* name, auto member) {
    auto& load = scenario.*member;
    if (file.contains(name)) load.until = std::min(load.until + longer, scenario.until);
    read_member(file, name, load_members, load);
  });
  read_member(file, "expect", expectation_members, scenario.expect);
  for (const ordered_json& load : list(file, "workload")) {
    scenario.workload.emplace_back().until += longer;
    workload_members(Fields::reading(load), scenario.workload.back());
    read_member(load, "mix", mix_members, scenario.workload.back().mix);
  }
  for (const auto& fault : list(file, "lasting")) scenario.lasting.push_back(fault_from(fault));
  for (const auto& limit : list(file.value("expect", ordered_json::object()), "service"))
    service_members(Fields::reading(limit), scenario.expect.service.emplace_back());
  for (const auto& least : list(file.value("expect", ordered_json::object()), "situation"))
    scenario.expect.situation[least.at("figure").get<std::string>()] =
        least.at("min").get<uint64_t>();
  return scenario;
}

ordered_json json_of(const Scenario& scenario) {
  ordered_json file = written(title_members, scenario, {"name"});
  write_cluster(scenario, file);
  write_clients(scenario, file);
  if (scenario.aging.files > 0) file["aging"] = written(aging_members, scenario.aging, {});
  file["faults"] = ordered_json::array();
  for (const Fault& fault : scenario.faults) file["faults"].push_back(fault_json(fault, false));
  for (const Fault& fault : scenario.lasting) file["lasting"].push_back(fault_json(fault, true));
  if (scenario.step_clients > 0) write_steps(scenario, file);
  file.update(written(course_members, scenario, {"faults_until", "until"}));
  ordered_json expect = written(expectation_members, scenario.expect, {});
  for (const ServiceLimit& limit : scenario.expect.service)
    expect["service"].push_back(written(service_members, limit, {}));
  for (const auto& [figure, least] : scenario.expect.situation)
    expect["situation"].push_back({{"figure", figure}, {"min", least}});
  if (!expect.empty()) file["expect"] = std::move(expect);
  return file;
}

}  // namespace dogfs::sim
