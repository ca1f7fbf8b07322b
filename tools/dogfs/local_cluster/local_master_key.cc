#include "tools/dogfs/local_cluster/local_master_key.h"

#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/cli/system_error.h"

namespace dogfs::tool {
namespace {

constexpr const char* kLocalMasterKeyName = "master.key";

}  // namespace

Result<std::filesystem::path> local_master_key(const std::filesystem::path& cluster_directory) {
  auto file = cluster_directory / kLocalMasterKeyName;
  const auto note = cluster_directory / "master.key.txt";
  std::error_code error;
  if (std::filesystem::exists(note, error)) return file;
  if (!std::filesystem::exists(file, error)) TRY_VOID(add_master_key(file));
  TRY_VOID(replace_file(note,
                        "Encrypted files are lost without master.key. Keep a copy of it away from "
                        "this cluster.\nWhile this note exists, no other key is made in its "
                        "place.\n"));
  return file;
}

Result<void> check_given_master_key(const std::filesystem::path& cluster_directory,
                                    const MasterKeyLocation& given) {
  if (given.empty()) return {};
  if (!given.command.empty())
    return fail(Code::kInvalid,
                "a local cluster reads its master key from a file; give --master-key-file in place "
                "of --master-key-command (DOGFS_MASTER_KEY_COMMAND)");
  TRY(text, read_master_keys(given));
  std::error_code error;
  if (!std::filesystem::is_regular_file(given.file, error))
    return fail(Code::kInvalid, "the servers could not read {} again; name a regular file",
                given.file);
  const auto own = cluster_directory / kLocalMasterKeyName;
  if (!file_exists(own) || read_master_keys({.file = own.string()}).value_or("") == text) return {};
  return fail(Code::kPrecondition,
              "the cluster has its master key in {}, and {} differs; leave out --master-key-file "
              "(DOGFS_MASTER_KEY_FILE), or add the given key to the cluster's file",
              own.string(), given.file);
}

Result<void> link_given_master_key(const std::filesystem::path& cluster_directory,
                                   const MasterKeyLocation& given) {
  const auto own = cluster_directory / kLocalMasterKeyName;
  if (given.empty() || file_exists(own)) return {};
  std::error_code error;
  if (std::filesystem::is_symlink(own, error)) std::filesystem::remove(own, error);
  const auto target = std::filesystem::absolute(given.file, error);
  if (!error) std::filesystem::create_symlink(target, own, error);
  if (error) return fail_errno(error.value(), fmt::format("cannot make {}", own.string()));
  return {};
}

}  // namespace dogfs::tool
