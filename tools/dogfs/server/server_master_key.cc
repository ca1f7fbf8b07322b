#include "tools/dogfs/server/server_master_key.h"

#include <algorithm>

#include "core/env/compute.h"
#include "tools/client/shell_word.h"
#include "tools/dogfs/server/server_config.h"

namespace dogfs::tool {

Result<void> settle_master_key(ServerConfig& config) {
  namespace fs = std::filesystem;
  TRY(place, resolve_key_location(config.master_key));
  config.master_key = place;
  if (place.file.empty()) return {};
  std::error_code error;
  const fs::path file = fs::weakly_canonical(fs::absolute(place.file, error), error);
  const fs::path data = fs::canonical(config.data_directory, error);
  if (!error && std::ranges::mismatch(data, file).in1 == data.end())
    return fail(Code::kInvalid,
                "the master key {} is in the data directory, and would be stolen with it; move it "
                "to another disk",
                place.file);
  const fs::perms mode = fs::status(file, error).permissions();
  if (!error && (mode & fs::perms::others_read) != fs::perms::none)
    config.warnings.push_back(fmt::format("all users can read the master key; run: chmod o= {}",
                                          as_shell_word(place.file)));
  return {};
}

nodes::MasterKeySource master_key_source(const MasterKeyLocation& place) {
  if (place.empty()) return {};
  const auto read = [place](Env& env) {
    return offload(env, 0, [place] { return read_master_keys(place); });
  };
  return {.read = read, .is_command = place.file.empty()};
}

}  // namespace dogfs::tool
