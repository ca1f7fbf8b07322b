#include "tools/dogfs/local_cluster/local_master_key.h"

#include "tools/dogfs/cli/text_file.h"
#include "tools/dogfs/master_key/master_key_place.h"

namespace dogfs::tool {

Result<std::filesystem::path> local_master_key(const std::filesystem::path& cluster_directory) {
  auto file = cluster_directory / "master.key";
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

}  // namespace dogfs::tool
