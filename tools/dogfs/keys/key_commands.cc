#include "tools/dogfs/keys/key_commands.h"

#include <algorithm>
#include <map>

#include <CLI/CLI.hpp>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "core/base/saved_text.h"
#include "core/encryption/ring_text.h"
#include "tools/dogfs/cli/entry_text.h"
#include "tools/dogfs/cli/table.h"
#include "tools/dogfs/cli/terminal_text.h"
#include "tools/dogfs/keys/key_holders.h"
#include "tools/dogfs/master_key/master_key_place.h"
#include "tools/dogfs/session/client_command.h"

namespace dogfs::tool {
namespace {

struct KeyRequest {
  std::string cluster;
  std::string name;
  bool force = false;
};

std::string fingerprint_text(uint64_t fingerprint) { return fmt::format("{:016x}", fingerprint); }

void print_ring(Output& output, const std::vector<metadata::RingKey>& ring) {
  std::map<std::string, uint32_t> current;
  for (const metadata::RingKey& key : ring) current[key.name] = key.id;
  Table table({{"KEY"}, {"ID", Table::Align::kRight}, {"CREATED"}, {"MASTER KEY"}, {"USE"}});
  for (const metadata::RingKey& key : ring) {
    const bool is_current = current[key.name] == key.id;
    output.object({{"key", key.name},
                   {"id", key.id},
                   {"created", utc(key.created)},
                   {"master_key", fingerprint_text(key.master)},
                   {"current", is_current}});
    table.add({printable(key.name), std::to_string(key.id), utc(key.created),
               fingerprint_text(key.master), is_current ? "new files" : "older files"});
  }
  if (!ring.empty()) return table.print(output);
  output.line("the key ring is empty; begin with: dogfs admin policy PATH --encrypt");
}

// A server that lacks the ring's master key is an error: as the leader it would refuse reads.
Task<Result<void>> list_keys(Context context, KeyRequest) {
  CO_TRY(ring, co_await context.client.key_ring());
  CO_TRY(holders, co_await ask_key_holders(context));
  print_ring(context.output, ring.keys);
  Table table({{"SERVER"}, {"HOLDS MASTER KEYS"}, {""}});
  Result<void> verdict;
  for (const KeyHolder& holder : holders) {
    std::vector<std::string> masters(holder.masters.size());
    std::ranges::transform(holder.masters, masters.begin(), fingerprint_text);
    context.output.object({{"server", holder.name},
                           {"answers", holder.answers},
                           {"master_keys", masters},
                           {"trouble", holder.trouble}});
    const std::string none = holder.answers ? "none" : "not known";
    table.add({printable(holder.name),
               masters.empty() ? none : fmt::to_string(fmt::join(masters, " ")),
               printable(holder.trouble)});
    if (ring.keys.empty() || !holder.answers) continue;
    if (std::ranges::count(holder.masters, ring.keys[0].master) == 0)
      verdict = fail(Code::kUnavailable, "{} lacks master key {:016x}; give it that key",
                     holder.name, ring.keys[0].master);
  }
  context.output.line("");
  table.print(context.output);
  co_return verdict;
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

Task<Result<void>> rotate_master_key(Context context, KeyRequest request) {
  CO_TRY(before, co_await context.client.key_ring());
  if (before.keys.empty())
    co_return fail(Code::kPrecondition, "the key ring is empty, so any master key will do");
  CO_TRY_VOID(co_await check_first_master_key(context, !request.force));
  CO_TRY_VOID(co_await context.client.rewrap_keys());
  CO_TRY(after, co_await context.client.key_ring());
  const std::string from = fingerprint_text(before.keys.at(0).master);
  const std::string to = fingerprint_text(after.keys.at(0).master);
  context.output.object({{"master_key", to}, {"former_master_key", from}});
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

Task<Result<void>> export_ring(Context context, KeyRequest) {
  CO_TRY(ring, co_await context.client.key_ring());
  if (ring.keys.empty()) co_return fail(Code::kNotFound, "the key ring is empty");
  const std::string text = encryption::ring_text(ring.keys);
  context.output.object({{"key_ring", text}});
  CO_TRY(lines, saved_lines(text));
  for (const auto& [number, line] : lines) context.output.line(line);
  co_return Result<void>();
}

void add_new_master_command(CLI::App& key, Output& output) {
  const auto file = std::make_shared<std::string>();
  Command command(key, "new-master",
                  "Put a new master key first in a file of this machine, or make the file");
  output.add_json_option(command.app());
  command.argument("FILE", *file, "Outside all data directories").on_run([&output, file] {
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
                     list_keys);
  auto create =
      add_client_command(key, output, "create", "Add a named key to the ring", create_key);
  create.command.argument("NAME", create.request->name,
                          "For admin policy --key-name, and for aws:kms");
  auto rotate = add_client_command(key, output, "rotate", "Give new files a new version of a key",
                                   rotate_key);
  rotate.command.argument("NAME", rotate.request->name, "A key of the ring",
                          std::string(metadata::kDefaultKeyName));
  add_new_master_command(key, output);
  auto master = add_client_command(
      key, output, "rotate-master",
      "Wrap the ring with the first master key of the metadata servers", rotate_master_key);
  master.command.flag("--force", master.request->force, "Also while a metadata server is down");
  add_client_command(key, output, "export", "Print the wrapped key ring, for dogfs admin rescue",
                     export_ring);
}

}  // namespace dogfs::tool
