#include "tools/dogfs/admin/mounts_commands.h"

#include <cctype>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "nodes/client/procedures/mounts.h"
#include "nodes/health/mounts_json.h"
#include "tools/dogfs/cli/command.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/text/entry_text.h"
#include "tools/dogfs/cli/text/table.h"
#include "tools/dogfs/session/client_session.h"

namespace dogfs::tool {
namespace {

struct HolderList {
  std::string name;
  std::string help;
  std::vector<std::string> columns;  // the JSON keys to print as table columns
  nlohmann::json (*rows)(const procedures::LeaseScan& survey, WallTime now);
};

std::string heading_of_key(std::string key) {
  for (char& letter : key) letter = letter == '_' ? ' ' : static_cast<char>(std::toupper(letter));
  return key;
}

std::string holder_cell(const nlohmann::json& value) {
  const std::string text = value.is_string() ? value.get<std::string>() : value.dump();
  return text.empty() ? "-" : printable(text);
}

Task<Result<void>> show_holders(Env& env, nodes::Client& client, Output& output, HolderList list) {
  CO_TRY(survey, co_await procedures::scan_leases(client));
  std::vector<Table::Column> columns;
  columns.reserve(list.columns.size());
  for (const std::string& key : list.columns) columns.push_back({heading_of_key(key)});
  Table table(std::move(columns));
  for (const nlohmann::json& row : list.rows(survey, env.wall_now())) {
    output.object(row);
    std::vector<std::string> cells;
    cells.reserve(list.columns.size());
    for (const std::string& key : list.columns) cells.push_back(holder_cell(row.at(key)));
    table.add(std::move(cells));
  }
  if (!table.empty()) table.print(output);
  if (survey.gap) co_return fail(*survey.gap);
  if (table.empty()) output.line("no " + list.name);
  co_return Result<void>();
}

void add_holder_list(CLI::App& admin, Output& output, const HolderList& list) {
  Command command(admin, list.name, list.help);
  const auto cluster = std::make_shared<std::string>();
  add_session_options(command.app(), output, *cluster);
  command.on_run([&output, cluster, list] {
    run_command(output, *cluster, [&](Env& env, nodes::Client& client) {
      return show_holders(env, client, output, list);
    });
  });
}

Task<Result<void>> evict_named_mount(nodes::Client& client, Output& output, std::string name) {
  CO_TRY(mount, procedures::parse_mount_id(name));
  CO_TRY(locks, co_await procedures::evict_mount(client, mount));
  output.object({{"mount", name}, {"locks", locks}});
  output.line(fmt::format(
      "evicted mount {} and ended {} lock{}; it refuses changes until it is mounted again", name,
      locks, locks == 1 ? "" : "s"));
  co_return Result<void>();
}

}  // namespace

void add_mounts_commands(CLI::App& admin, Output& output) {
  using MountScan = procedures::LeaseScan;
  add_holder_list(
      admin, output,
      {"mounts",
       "List the mounts of all machines",
       {"mount", "host", "mount_point", "path", "user", "state", "open_files", "locks",
        "leased_directories"},
       [](const MountScan& survey, WallTime now) { return nodes::mounts_json(survey, now, utc); }});
  add_holder_list(admin, output,
                  {"locks",
                   "List the file locks and their holders",
                   {"mount", "host", "process", "call", "type", "range", "path"},
                   [](const MountScan& survey, WallTime) { return nodes::locks_json(survey); }});
  add_holder_list(
      admin, output,
      {"leases",
       "List the leases of uploads, reads, copies and open files",
       {"kind", "session", "host", "since", "file", "locks", "path"},
       [](const MountScan& survey, WallTime) { return nodes::leases_json(survey, utc); }});

  Command evict(admin, "evict", "End the locks of a mount, and refuse its changes");
  const auto cluster = std::make_shared<std::string>();
  const auto mount = std::make_shared<std::string>();
  add_session_options(evict.app(), output, *cluster);
  evict.argument("MOUNT", *mount, "Its number in dogfs admin mounts");
  evict.on_run([&output, cluster, mount] {
    run_command(output, *cluster, [&](Env&, nodes::Client& client) {
      return evict_named_mount(client, output, *mount);
    });
  });
}

}  // namespace dogfs::tool
