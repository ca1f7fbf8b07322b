#include "tools/dogfs/keys/key_commands.h"

#include <algorithm>
#include <map>

#include <CLI/CLI.hpp>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "core/base/saved_text.h"
#include "core/encryption/given_up_keys.h"
#include "core/encryption/ring_text.h"
#include "nodes/client/admin/master_keys.h"
#include "tools/dogfs/cli/text/entry_text.h"
#include "tools/dogfs/cli/text/table.h"
#include "tools/dogfs/cli/text/terminal_text.h"
#include "tools/dogfs/keys/key_holders.h"
#include "tools/dogfs/master_key/key_files.h"
#include "tools/dogfs/master_key/master_key_location.h"
#include "tools/dogfs/session/client_command.h"

namespace dogfs::tool {
namespace {

struct KeyRequest {
  std::string cluster;
  std::string name;
  std::string file;
  bool force = false;
};

template <Task<Result<void>> (*perform)(Context, nodes::GroupAdmin&, KeyRequest)>
Task<Result<void>> asking_servers(Context context, KeyRequest request) {
  return with_key_admin(context, [context, request](nodes::GroupAdmin& admin) {
    return perform(context, admin, request);
  });
}

std::string fingerprint_text(uint64_t fingerprint) { return fmt::format("{:016x}", fingerprint); }

void print_ring(Output& output, const std::vector<metadata::RingKey>& ring) {
  std::map<std::string, uint32_t> current;
  for (const metadata::RingKey& key : ring) current[key.name] = key.id;
  Table table({{"KEY"}, {"ID", Table::Align::kRight}, {"CREATED"}, {"MASTER KEY"}, {"USE"}});
  for (const metadata::RingKey& key : ring) {
    const bool is_current = current[key.name] == key.id;
    const uint64_t master = encryption::row_before_abandonment(key).master;
    const bool given_up = encryption::is_given_up(key);
    const char* const use = is_current ? "new files" : "older files";
    output.object({{"key", key.name},
                   {"id", key.id},
                   {"created", utc(key.created)},
                   {"master_key", fingerprint_text(master)},
                   {"given_up", given_up},
                   {"current", is_current}});
    table.add({printable(key.name), std::to_string(key.id), utc(key.created),
               fingerprint_text(master), given_up ? "given up" : use});
  }
  if (!ring.empty()) return table.print(output);
  output.line("the key ring is empty; begin with: dogfs admin policy PATH --encrypt");
}

void print_holders(Output& output, const nodes::KeyInventory& census) {
  Table table({{"SERVER"}, {"HOLDS MASTER KEYS"}, {""}});
  for (const nodes::KeyHolder& holder : census.holders) {
    const nodes::KeyHolding holding = holder.holding(census.needed);
    std::vector<std::string> masters(holder.stored.size());
    std::ranges::transform(holder.stored, masters.begin(), fingerprint_text);
    if (holding == nodes::KeyHolding::kMemory) masters.push_back(fingerprint_text(census.needed));
    const std::string trouble = holder.answers ? holder.trouble : "it does not answer";
    output.object({{"server", holder.name},
                   {"answers", holder.answers},
                   {"master_keys", masters},
                   {"holds", nodes::holding_name(holding)},
                   {"trouble", trouble}});
    if (holding == nodes::KeyHolding::kMemory) masters.back() += " (only in memory)";
    if (masters.empty()) masters.emplace_back(holder.answers ? "none" : "not known");
    table.add(
        {printable(holder.name), fmt::to_string(fmt::join(masters, " ")), printable(trouble)});
  }
  table.print(output);
}

// Prints the encryption keys. Fails if a server would lack the master key after a restart.
Task<Result<void>> list_keys(Context context, nodes::GroupAdmin& admin, KeyRequest) {
  CO_TRY(census, co_await nodes::collect_key_inventory(context.env, context.client, admin));
  CO_TRY(ring, co_await context.client.key_ring());
  print_ring(context.output, ring.keys);
  context.output.line("");
  print_holders(context.output, census);
  if (const auto names = census.names(nodes::KeyHolding::kMemory); !names.empty())
    co_return fail(Code::kUnavailable, "{} has master key {:016x} only in memory; {}", names[0],
                   census.needed, nodes::kSaveMasterKeyAdvice);
  if (const auto names = census.names(nodes::KeyHolding::kNone); !names.empty())
    co_return fail(Code::kUnavailable, "{} lacks master key {:016x}; give it that key", names[0],
                   census.needed);
  co_return Result<void>();
}

Task<Result<void>> create_key(Context context, KeyRequest request) {
  CO_TRY_VOID(co_await create_ring_key(context, request.name));
  context.output.object({{"created", request.name}});
  context.output.line(fmt::format("created key {}", request.name));
  co_return Result<void>();
}

Task<Result<void>> rotate_key(Context context, KeyRequest request) {
  CO_TRY_VOID(co_await context.client.rotate_key(request.name));
  context.output.object({{"rotated", request.name}});
  context.output.line(fmt::format(
      "new files get a new version of key {}; save the ring again: dogfs admin key export",
      request.name));
  co_return Result<void>();
}

Task<Result<void>> rotate_master(Context context, nodes::GroupAdmin& admin, KeyRequest request) {
  CO_TRY(before, co_await context.client.key_ring());
  CO_TRY(rotation,
         co_await nodes::rotate_master_key(context.env, context.client, admin, request.force));
  const std::string from = fingerprint_text(rotation.from);
  const std::string to = fingerprint_text(rotation.to);
  context.output.object(
      {{"master_key", to}, {"former_master_key", from}, {"servers", rotation.servers}});
  if (const auto lost = std::ranges::count_if(before.keys, encryption::is_given_up); lost > 0) {
    CO_TRY(after, co_await context.client.key_ring());
    const auto found = lost - std::ranges::count_if(after.keys, encryption::is_given_up);
    context.output.line(fmt::format("given-up keys that open again: {} of {}", found, lost));
    if (found > 0 && from == to) co_return Result<void>();
  }
  if (from == to) {
    context.output.line(fmt::format(
        "the ring has master key {} already; add another: dogfs admin key new-master FILE", to));
  } else {
    context.output.line(fmt::format(
        "the ring has master key {} now. Only older exports and backups need master key {}", to,
        from));
  }
  co_return Result<void>();
}

Task<Result<void>> abandon_master_key(Context context, nodes::GroupAdmin& admin,
                                      KeyRequest request) {
  CO_TRY(rotation,
         co_await nodes::give_up_master_key(context.env, context.client, admin, !request.force));
  const std::vector<std::string> plan{
      fmt::format("given up: master key {:016x}, and the files that are encrypted under it",
                  rotation.from),
      "kept: those files and their wrapped keys, in case the master key is found",
      fmt::format("then: the ring has master key {:016x}, and new files get new keys",
                  rotation.to)};
  context.output.object({{"plan", plan},
                         {"done", request.force},
                         {"master_key", fingerprint_text(rotation.to)},
                         {"former_master_key", fingerprint_text(rotation.from)}});
  for (const std::string& line : plan) context.output.line(line);
  if (!request.force)
    co_return fail(Code::kPrecondition, "nothing was done; if no copy is left, give --force");
  context.output.line("done");
  co_return Result<void>();
}

Task<Result<void>> export_ring(Context context, KeyRequest request) {
  CO_TRY(ring, co_await context.client.key_ring());
  if (ring.keys.empty()) co_return fail(Code::kNotFound, "the key ring is empty");
  if (request.file != "-") {
    CO_TRY_VOID(save_key_ring(request.file, ring.keys));
    context.output.object({{"file", request.file}, {"keys", ring.keys.size()}});
    context.output.line(printable(fmt::format("{} has the key ring, which needs master key {:016x}",
                                              request.file, ring.keys[0].master)));
    co_return Result<void>();
  }
  restrict_to_owner(kStandardOutputPath);
  const std::string text = encryption::ring_text(ring.keys);
  context.output.object({{"key_ring", text}});
  CO_TRY(lines, parse_text_lines(text));
  for (const auto& [number, line] : lines) context.output.line(line);
  co_return Result<void>();
}

void add_new_master_command(CLI::App& key, Output& output) {
  const auto file = std::make_shared<std::string>();
  Command command(key, "new-master",
                  "Put a new master key first in a file of this machine, or make the file");
  output.add_json_option(command.app());
  command.argument("FILE", *file, "Key file, outside all data directories").on_run([&output, file] {
    const auto made = add_master_key(*file);
    if (!made) return output.error(made.error());
    output.object({{"file", *file}, {"master_key", fingerprint_text(*made)}});
    output.line(printable(fmt::format(
        "{} has the new master key {:016x}; give every metadata server a copy", *file, *made)));
  });
}

}  // namespace

void add_key_commands(CLI::App& admin, Output& output) {
  CLI::App& key = *admin.add_subcommand("key", "Keys of encrypted files");
  key.require_subcommand(1);
  add_client_command(key, output, "list", "Show the key ring, and who holds its master key",
                     asking_servers<list_keys>);
  auto create =
      add_client_command(key, output, "create", "Add a named key to the ring", create_key);
  create.command.argument("NAME", create.request->name,
                          "For admin policy --key-name, and for aws:kms");
  auto rotate = add_client_command(key, output, "rotate", "Give new files a new version of a key",
                                   rotate_key);
  rotate.command.argument("NAME", rotate.request->name, "A key of the ring",
                          std::string(metadata::kDefaultKeyName));
  add_new_master_command(key, output);
  auto master =
      add_client_command(key, output, "rotate-master",
                         "Wrap the ring with the first master key of the metadata servers",
                         asking_servers<rotate_master>);
  master.command.flag("--force", master.request->force, "Also while a metadata server is down");
  auto lost = add_client_command(key, output, "give-up-master",
                                 "Go on with a new master key when every copy of the old is lost",
                                 asking_servers<abandon_master_key>);
  lost.command.flag("--force", lost.request->force,
                    "Carry out the plan; the encrypted files stay unreadable");
  auto save = add_client_command(key, output, "export",
                                 "Save the wrapped key ring, for dogfs admin rescue", export_ring);
  save.command.argument("FILE", save.request->file, "- is standard output", "-");
}

}  // namespace dogfs::tool
