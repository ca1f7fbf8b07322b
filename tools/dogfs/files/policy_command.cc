#include "tools/dogfs/files/policy_command.h"

#include <nlohmann/json.hpp>

#include "core/base/limits.h"
#include "tools/dogfs/cli/entry_text.h"
#include "tools/dogfs/cli/policy_option.h"
#include "tools/dogfs/session/client_command.h"
#include "tools/dogfs/transfer/remote_path.h"

namespace dogfs::tool {
namespace {

using nlohmann::json;

struct PolicyRequest {
  std::string cluster;
  std::string path;
  LayoutText layout;
  bool inherit = false;
};

std::string size_text(uint64_t bytes) {
  if (bytes % limits::kMiB == 0) return fmt::format("{} MiB", bytes / limits::kMiB);
  if (bytes % limits::kKiB == 0) return fmt::format("{} KiB", bytes / limits::kKiB);
  return fmt::format("{} bytes", bytes);
}

Task<Result<void>> policy(Context context, PolicyRequest request) {
  CO_TRY(path, remote_path(request.path));
  CO_TRY(layout, parse_layout(request.layout));
  if (request.inherit || layout != metadata::Layout()) {
    CO_TRY_VOID(co_await context.client.set_layout(path, layout, request.inherit));
  }
  CO_TRY(found, co_await context.client.stat(path));
  json row{{"path", path}, {"policy", found.attributes.policy.text()}};
  add_layout(path, found.attributes, row);
  context.output.object(row);
  layout_table(row).print(context.output);
  co_return Result<void>();
}

struct StrategyRequest {
  std::string cluster;
  std::optional<std::string> strategy;
};

Task<Result<void>> choose_strategy(Context context, StrategyRequest request) {
  if (request.strategy) {
    CO_TRY(strategy, placement::parse_strategy(*request.strategy));
    CO_TRY_VOID(co_await context.client.set_strategy(strategy));
  }
  CO_TRY(status, co_await context.client.cluster_status());
  const std::string name(placement::strategy_name(status.settings.strategy));
  context.output.object({{"strategy", name}});
  context.output.line(name);
  co_return Result<void>();
}

}  // namespace

std::string layout_source(const std::string& path, uint32_t level) {
  if (level == 0) return "cluster";
  if (level == 1) return "/";
  size_t end = 0;
  for (uint32_t names = 1; names < level && end != path.npos; ++names)
    end = path.find('/', end + 1);
  return path.substr(0, end);
}

void add_layout(const std::string& path, const metadata::Attributes& attributes, json& row) {
  row["policy_from"] = layout_source(path, attributes.layout_from.policy);
  row["block_bytes"] = attributes.block_bytes;
  row["block_from"] = layout_source(path, attributes.layout_from.block_bytes);
  row["cell_bytes"] = attributes.cell_bytes;
  row["cell_from"] = layout_source(path, attributes.layout_from.cell_bytes);
  row["content"] = content_mode_name(attributes.content_mode);
  row["content_from"] = layout_source(path, attributes.layout_from.content_mode);
}

Table layout_table(const json& row) {
  const auto from = [&](const char* key) { return "from " + printable(row.at(key)); };
  Table table(std::vector<Table::Column>(3));
  table.add({"path", printable(row.at("path"))});
  table.add({"policy", row.at("policy").get<std::string>(), from("policy_from")});
  table.add({"block", size_text(row.at("block_bytes")), from("block_from")});
  table.add({"cell", size_text(row.at("cell_bytes")), from("cell_from")});
  table.add({"content", row.at("content").get<std::string>(), from("content_from")});
  return table;
}

void add_policy_command(CLI::App& admin, Output& output) {
  auto made = add_client_command(
      admin, output, "policy",
      "Show or set how files are stored that are made in a directory and below", policy);
  made.command.argument("PATH", made.request->path,
                        "A directory to set it for; / sets it for the cluster");
  add_layout_options(made.command.app(), made.request->layout, "The layout of new files");
  add_content_option(made.command.app(), made.request->layout);
  made.command.flag("--inherit", made.request->inherit, "Use the settings of the parent directory");
}

void add_placement_command(CLI::App& admin, Output& output) {
  auto made =
      add_client_command(admin, output, "placement",
                         "Show or set how chunk servers are chosen for shards", choose_strategy);
  made.command.option(
      "--strategy", made.request->strategy,
      "weighted-spread: by zones and free space. first-healthy: the first live servers");
}

}  // namespace dogfs::tool
