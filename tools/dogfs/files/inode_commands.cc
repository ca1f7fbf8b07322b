#include "tools/dogfs/files/inode_commands.h"

#include <charconv>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "tools/dogfs/cli/text/quantity.h"
#include "tools/dogfs/session/client_command.h"
#include "tools/dogfs/transfer/remote_files.h"
#include "tools/dogfs/transfer/remote_path.h"

namespace dogfs::tool {
namespace {

using nlohmann::json;

// What the command line said; which fields count depends on the command.
struct InodeRequest {
  std::string cluster;
  std::string path;
  std::vector<std::string> paths;
  std::string value;
  std::vector<std::string> values;
};

Task<Result<void>> change_path(Context context, metadata::SetAttributes changes) {
  const std::string path = changes.path;
  auto changed = co_await context.client.set_attributes(std::move(changes));
  if (!changed) co_return fail(std::move(changed).error());
  context.output.object({{"changed", path}});
  co_return Result<void>();
}

// The same for each path.
Task<Result<void>> change(Context context, std::vector<std::string> paths,
                          metadata::SetAttributes changes) {
  return for_each_path(context.client, context.output, std::move(paths),
                       [context, changes = std::move(changes)](std::string path) {
                         metadata::SetAttributes here = changes;
                         here.path = std::move(path);
                         return change_path(context, std::move(here));
                       });
}

Result<uint16_t> parse_mode(const std::string& text) {
  uint16_t mode = 0;
  const char* end = text.data() + text.size();
  const auto [rest, error] = std::from_chars(text.data(), end, mode, 8);
  if (error != std::errc() || rest != end || mode > 07777)
    return fail(Code::kInvalid, "'{}' is not a mode; write octal digits, as in 0640", text);
  return mode;
}

Task<Result<void>> change_mode(Context context, InodeRequest request) {
  metadata::SetAttributes changes;
  CO_TRY(mode, parse_mode(request.value));
  changes.mode = mode;
  co_return co_await change(context, request.paths, std::move(changes));
}

// "ada", "ada:staff", ":staff".
Task<Result<void>> change_owner(Context context, InodeRequest request) {
  metadata::SetAttributes changes;
  const size_t colon = request.value.find(':');
  if (colon != 0) changes.owner = request.value.substr(0, colon);
  if (colon != std::string::npos) changes.group = request.value.substr(colon + 1);
  co_return co_await change(context, request.paths, std::move(changes));
}

Result<metadata::LabelKind> parse_kind(const std::string& text) {
  if (text == "xattr") return metadata::LabelKind::kXattr;
  if (text == "header") return metadata::LabelKind::kHeader;
  if (text == "tag") return metadata::LabelKind::kTag;
  return fail(Code::kInvalid, "'{}' is not a kind of label; the kinds are xattr, header and tag",
              text);
}

// "tag:colour=red"; "tag:colour" takes it away.
Result<metadata::LabelChange> parse_label(const std::string& text) {
  const size_t colon = text.find(':');
  if (colon == std::string::npos)
    return fail(Code::kInvalid,
                "'{}' is not a label; write KIND:NAME=VALUE, or KIND:NAME to remove it", text);
  TRY(kind, parse_kind(text.substr(0, colon)));
  const size_t equals = text.find('=', colon);
  metadata::LabelChange change{
      .kind = kind, .name = text.substr(colon + 1, equals - colon - 1), .value = std::nullopt};
  if (equals != std::string::npos) change.value = text.substr(equals + 1);
  return change;
}

Task<Result<void>> label(Context context, InodeRequest request) {
  metadata::SetAttributes changes;
  for (const auto& text : request.values) {
    CO_TRY(one, parse_label(text));
    changes.labels.push_back(std::move(one));
  }
  co_return co_await change(context, request.paths, std::move(changes));
}

Task<Result<void>> truncate(Context context, InodeRequest request) {
  CO_TRY(path, remote_path(request.path));
  CO_TRY(length, parse_bytes(request.value));
  CO_TRY_VOID(co_await context.client.truncate(path, length));
  context.output.object({{"truncated", path}, {"bytes", length}});
  co_return Result<void>();
}

Task<Result<void>> concatenate(Context context, InodeRequest request) {
  CO_TRY(path, remote_path(request.path));
  CO_TRY(sources, co_await expand_paths(context.client, request.values));
  CO_TRY_VOID(co_await context.client.concatenate(path, sources));
  context.output.object({{"concatenated", sources}, {"to", path}});
  co_return Result<void>();
}

constexpr const char* kChangedPaths = "Also patterns in quotes: '/photos/*.jpg'";

}  // namespace

void add_inode_commands(CLI::App& app, Output& output) {
  auto chmod = add_client_command(app, output, "chmod", "Change permissions", change_mode);
  chmod.command.argument("MODE", chmod.request->value, "Octal, as in 0640")
      .arguments("PATH", chmod.request->paths, kChangedPaths);

  auto chown = add_client_command(app, output, "chown", "Change owner and group", change_owner);
  chown.command.argument("OWNER", chown.request->value, "OWNER, OWNER:GROUP or :GROUP")
      .arguments("PATH", chown.request->paths, kChangedPaths);

  auto labels = add_client_command(app, output, "label", "Set or remove labels of a file", label);
  labels.request->paths.resize(1);
  labels.command.argument("PATH", labels.request->paths[0])
      .arguments("LABEL", labels.request->values,
                 "xattr:NAME=VALUE, header:NAME=VALUE or tag:NAME=VALUE; omit =VALUE to remove");

  auto cut = add_client_command(app, output, "truncate", "Truncate a file to a length", truncate);
  cut.command.argument("PATH", cut.request->path)
      .argument("LENGTH", cut.request->value, "Bytes, or as in 10MiB");

  auto concat = add_client_command(app, output, "concat", "Append files to a file, moving no bytes",
                                   concatenate);
  concat.command.argument("PATH", concat.request->path, "Grows by the others")
      .arguments("SOURCE", concat.request->values, "Removed afterwards");
}

}  // namespace dogfs::tool
