#include "tools/dogfs/recovery/export_commands.h"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "nodes/client/client.h"
#include "nodes/client/encryption/plain_moves.h"
#include "nodes/client/procedures/recovery/export_text.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "nodes/metadata/partition/group_options.h"
#include "nodes/server/trust_file.h"
#include "nodes/transport/keys/key_inventory.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/master_key/key_files.h"
#include "tools/dogfs/recovery/export_keys.h"
#include "tools/dogfs/session/client_session.h"
#include "tools/dogfs/session/cluster_target.h"
#include "tools/dogfs/transfer/local_file.h"

namespace dogfs::tool {
namespace {

using nlohmann::json;

struct ExportRequest {
  std::string cluster;
  std::string local;
  bool force = false;
  bool no_snapshot = false;
  nodes::ClientOptions options;  // of the cluster, once that is found
};

// A sink gives its file the mode of the file that it replaces.
Result<std::unique_ptr<LocalSink>> open_export(Env& env, const std::string& local) {
  const std::string name = "namespace.jsonl";
  std::filesystem::path target = local == "-" ? kStandardOutputPath : local;
  std::error_code error;
  if (std::filesystem::is_directory(target, error)) target /= name;
  if (target != kStandardOutputPath) TRY_VOID(check_holds_no_key(target));
  if (std::filesystem::is_regular_file(target, error) &&
      nodes::TrustFile::decode(read_small_file(target).value_or("")))
    return fail(Code::kExists, "{} holds a server's key, and is not overwritten; name another file",
                target.string());
  restrict_to_owner(target);
  const PrivateFiles private_files;
  return LocalSink::open(env, local, name);
}

// Only the newest export keeps a snapshot. Returns its name; empty if the cluster has taken none.
Task<Result<std::string>> replace_export_snapshots(nodes::Client& client,
                                                   std::vector<metadata::TreeSnapshot> before) {
  CO_TRY(now, co_await nodes::list_tree_snapshots(client));
  std::erase_if(now,
                [](const auto& one) { return one.origin != metadata::SnapshotOrigin::kExport; });
  const metadata::SnapshotNumber last = before.empty() ? 0 : before.back().number;
  if (now.empty() || now.back().number <= last) co_return std::string();
  for (const metadata::TreeSnapshot& earlier : now)
    if (earlier.number <= last && earlier.holds.empty())
      (void)co_await nodes::delete_tree_snapshot(client, earlier.number);  // or it expires
  co_return now.back().name;
}

Task<Result<void>> export_all(Env& env, nodes::Client& client, Output& output,
                              ExportRequest request) {
  CO_TRY(file, open_export(env, request.local));
  auto keys = co_await ask_export_keys(env, client, request.options);
  const auto add_keys = [&](json& header) {
    if (keys) keys->add_to(header);
  };
  auto before = co_await nodes::list_tree_snapshots(client);
  const bool holds = before && !request.no_snapshot;
  CO_TRY(exported,
         co_await procedures::export_text(client, *file, add_keys, holds ? "export" : ""));
  CO_TRY_VOID(file->commit());
  json done{{"exported", exported.rows}, {"local", file->path()}};
  std::string snapshot;
  if (holds)
    snapshot = (co_await replace_export_snapshots(client, *std::move(before))).value_or("");
  if (!snapshot.empty()) done["snapshot"] = snapshot;
  if (!snapshot.empty() && request.local != "-")
    output.note(fmt::format(
        "snapshot {} keeps the data of this export for a week, or until the next export",
        snapshot));
  if (snapshot.empty() && !request.no_snapshot)
    output.note(
        "the cluster took no snapshot, so the data of this export may be moved or freed; see: "
        "dogfs status");
  if (!exported.master_key.empty()) done["master_key"] = exported.master_key;
  output.object(done);
  if (request.local != "-" && !exported.master_key.empty())
    output.line(fmt::format("keep master key {} for as long as this export, in another place",
                            exported.master_key));
  if (request.local != "-") output.line(fmt::format("{} rows exported", exported.rows));
  co_return Result<void>();
}

// The import has succeeded all the same: the key can be given later, and plain files need none.
Task<> note_missing_master_key(nodes::Client& client, Output& output) {
  const auto ring = co_await client.key_ring();
  if (!ring) co_return;
  for (const uint64_t master : nodes::masters_of_ring(ring->keys)) {
    if (std::ranges::count(ring->masters, master) > 0) continue;
    output.object({{"missing_master_key", fmt::format("{:016x}", master)}});
    output.note(fmt::format(
        "the encrypted files need master key {:016x}, from the time of the export; add it to the "
        "--master-key-file of every metadata server",
        master));
  }
}

// `compared`: the keys are comparable. Only a replacement of keys leads to a refusal; an import
// into a cluster with unrelated keys has always been allowed.
Task<Result<void>> compare_keys(Env& env, nodes::Client& client, Output& output, json header,
                                ExportRequest request, bool& compared) {
  const auto exported = ExportKeys::of(header);
  if (!exported) co_return Result<void>();
  const auto cluster = co_await ask_export_keys(env, client, request.options);
  if (!cluster || cluster->first_authority != exported->first_authority) co_return Result<void>();
  compared = true;
  const std::vector<std::string> plan = import_conflicts(*exported, *cluster);
  if (plan.empty()) co_return Result<void>();
  output.object({{"plan", plan}});
  for (const std::string& line : plan) output.line(line);
  if (request.force) co_return Result<void>();
  co_return fail(Code::kPrecondition,
                 "the export does not fit this cluster's keys. Nothing was changed. To go on, add "
                 "--force");
}

Task<Result<void>> import_all(Env& env, nodes::Client& client, Output& output,
                              ExportRequest request) {
  CO_TRY(file, LocalSource::open(env, request.local));
  bool compared = false;
  const procedures::ImportOptions options{.name = request.local,
                                          .stripe_names = nodes::GroupOptions().stripe_names,
                                          .check_header = [&](const json& header) {
                                            return compare_keys(env, client, output, header,
                                                                request, compared);
                                          }};
  CO_TRY(rows, co_await procedures::import_text(client, *file, options));
  output.object({{"imported", rows}});
  output.line(fmt::format("{} rows imported", rows));
  output.line("if dogfs status now reports METADATA_ROLLED_BACK, run: dogfs admin accept-loss");
  co_await note_missing_master_key(client, output);
  if (const std::string warning = co_await nodes::warning_of_import(client); !warning.empty()) {
    output.object({{"warning", warning}});
    output.note(warning);
  }
  if (compared) co_return Result<void>();
  if (const auto reminder = co_await root_key_reminder(client)) output.note(*reminder);
  co_return Result<void>();
}

using Perform = Task<Result<void>> (*)(Env&, nodes::Client&, Output&, ExportRequest);

void add(CLI::App& admin, Output& output, const std::string& name, const std::string& what,
         Perform perform) {
  CLI::App& command = *admin.add_subcommand(name, what);
  auto request = std::make_shared<ExportRequest>();
  output.add_json_option(command);
  add_cluster_option(command, request->cluster);
  command
      .add_option("LOCAL", request->local,
                  "Export file in JSON lines; - is standard output or input")
      ->required();
  if (perform == import_all)
    command.add_flag("--force", request->force,
                     "Import even if users are locked out, or the cluster has retired keys");
  else
    command.add_flag("--no-snapshot", request->no_snapshot,
                     "Take no snapshot; the data of the export may then be moved or freed");
  command.callback([&output, request, perform] {
    if (perform == export_all && request->local == "-") output.give_up_stdout();
    const auto target = find_cluster(request->cluster);
    if (!target) return output.error(target.error());
    const auto profile = target->profile();
    if (!profile) return output.error(profile.error());
    request->options = target->client_options();
    run_command(output, *target, *profile, [&](Env& env, nodes::Client& client) {
      return perform(env, client, output, *request);
    });
  });
}

}  // namespace

void add_export_commands(CLI::App& admin, Output& output) {
  add(admin, output, "export", "Write the namespace of one moment as text", export_all);
  add(admin, output, "import", "Bring an exported namespace back into a new cluster of the same id",
      import_all);
}

}  // namespace dogfs::tool
