#include "nodes/client/encryption/plain_moves.h"

#include "core/namespace/api/encryption/plain_refusals.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/path.h"
#include "nodes/client/encryption/stored_files.h"
#include "nodes/transport/directory_layouts.h"

namespace dogfs::nodes {
namespace {

struct PlainFiles {
  std::string first;    // the first plain file found in an encrypted directory
  bool others = false;  // there are plain files in unencrypted directories
  bool hidden = false;  // the user may not list all directories
};

Task<Result<void>> note_plain_files(std::vector<StoredFile> files, PlainFiles& found) {
  for (const StoredFile& file : files) {
    if (!file.has_plain_bytes()) continue;
    if (!file.directory_key.empty()) {
      found.first = file.path;
      co_return fail(Code::kExists, "the search is over");
    }
    found.others = true;
  }
  co_return Result<void>();
}

Task<Result<PlainFiles>> find_plain_files(Client& client, std::string path) {
  PlainFiles found;
  const StoredFileVisitor visitor{.files = [&found](std::vector<StoredFile> files) {
    return note_plain_files(std::move(files), found);
  }};
  const auto walked = co_await walk_stored_files(client, std::move(path), visitor);
  found.hidden = !walked && walked.error().is(Code::kDenied);
  if (!walked && found.first.empty() && !found.hidden) co_return fail(walked.error());
  co_return found;
}

// Returns the top of the encrypted tree around `path`, or "" if its directory is not encrypted.
Task<Result<std::string>> encryption_root_above(Client& client, std::string path) {
  CO_TRY(directory, co_await client.attributes(directory_of(path)));
  if (directory.encryption_key.empty()) co_return std::string();
  co_return std::string(metadata::directory_at_level(path, directory.layout_from.encryption_key));
}

// `tree` is the path that the moved files have now.
Task<Result<PlainFiles>> plain_files_entering(Client& client, metadata::Rename move,
                                              std::string tree) {
  const std::string& from = move.from;
  const std::string& to = move.to;
  if (directory_of(from) == directory_of(to)) co_return PlainFiles();
  CO_TRY(target, co_await encryption_root_above(client, to));
  if (target.empty()) co_return PlainFiles();
  CO_TRY(source, co_await encryption_root_above(client, from));
  if (source == target && !from.starts_with("/.trash/")) co_return PlainFiles();
  co_return co_await find_plain_files(client, std::move(tree));
}

std::string warning_of_unchecked(std::string_view path) {
  return fmt::format("{} could not be checked for unencrypted files", metadata::shown(path));
}

std::string warning_of_entering(const PlainFiles& found, std::string_view to) {
  if (found.hidden) return warning_of_unchecked(to);
  if (found.first.empty() && !found.others) return {};
  return fmt::format(
      "{} brings unencrypted bytes into an encrypted directory; to encrypt them: dogfs admin "
      "policy DIRECTORY --encrypt --existing",
      metadata::shown(to));
}

bool is_path_error(const Error& error) {
  return error.is(Code::kNotFound) || error.is(Code::kPrecondition) || error.is(Code::kInvalid) ||
         error.is(Code::kDenied);
}

std::string warning_of_plain(std::string_view path, std::string_view verb) {
  return fmt::format(
      "{} {} not encrypted, although the directory is; an administrator can run: dogfs admin "
      "policy PATH --existing",
      metadata::shown(path), verb);
}

}  // namespace

Task<Result<std::string>> check_plain_move(Client& client, std::string from, std::string to) {
  const auto found = co_await plain_files_entering(client, {from, to}, from);
  if (!found && is_path_error(found.error())) co_return std::string();
  CO_TRY_VOID(found);
  if (!found->first.empty() && !from.starts_with("/.trash/"))
    co_return metadata::unencrypted_file_error(found->first);
  co_return warning_of_entering(*found, to);
}

Task<std::string> warning_of_move(Client& client, std::string from, std::string to) {
  const auto found = co_await plain_files_entering(client, {std::move(from), to}, to);
  if (found) co_return warning_of_entering(*found, to);
  co_return is_path_error(found.error()) ? std::string() : warning_of_unchecked(to);
}

Task<std::string> warning_of_current_version(Client& client, std::string bucket, std::string key) {
  const auto path = metadata::path_of_key(bucket, key);
  if (!path) co_return std::string();
  const std::string name = fmt::format("/{}/{}", bucket, key);
  const auto directory = co_await directory_above(client, *path);
  if (!directory) co_return warning_of_unchecked(name);
  if (directory->encryption_key.empty()) co_return std::string();
  const metadata::ObjectQuery query{.name = {{std::move(bucket)}, std::move(key)}};
  const auto found = co_await client.ask_objects<metadata::ObjectFound>(query);
  if (!found) co_return warning_of_unchecked(name);
  const auto& current = found->object;
  if (!current || current->encryption || current->length == 0) co_return std::string();
  co_return warning_of_plain(name, "has a current version that is");
}

Task<std::string> warning_of_import(Client& client) {
  const auto ring = co_await client.key_ring();
  if (ring && ring->keys.empty()) co_return std::string();
  const auto found = co_await find_plain_files(client, "/");
  if (!found || found->hidden) co_return warning_of_unchecked("/");
  if (found->first.empty()) co_return std::string();
  co_return fmt::format(
      "encrypted directories have unencrypted files, such as {}; to encrypt them: dogfs admin "
      "policy / --existing",
      metadata::shown(found->first));
}

Task<std::string> warning_of_plain_files(Client& client, std::string path) {
  const auto top = co_await client.attributes(path);
  if (!top || top->encryption ||
      (top->kind == metadata::EntryKind::kDirectory && top->encryption_key.empty()))
    co_return std::string();
  const auto found = co_await find_plain_files(client, path);
  if (!found || found->hidden) co_return warning_of_unchecked(path);
  if (found->first.empty()) co_return std::string();
  co_return warning_of_plain(path, found->first == path ? "is" : "holds files that are");
}

}  // namespace dogfs::nodes
