#include "tools/dogfs/server/admission_file.h"

#include <algorithm>
#include <thread>

#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/cli/warning.h"
#include "tools/dogfs/server/server_flags.h"

namespace dogfs::tool {

bool has_certificate(const std::string& data_directory) {
  const auto own = read_own_key(data_directory);
  return own && !own->chain.empty();
}

bool may_create_cluster(const std::string& admission_file) {
  return read_small_file(admission_file).value_or("").starts_with('{');
}

Result<ServerFlags> await_admission(ServerFlags flags, bool metadata) {
  constexpr Duration kLookEvery = 100ms;
  constexpr Duration kTellAfter = 10s;
  constexpr Duration kTellEvery = 60s;
  const std::string file = flags.admission_file;
  TrustSettings& trust = flags.trust;
  if (flags.bootstrap || !trust.token.empty() || !trust.token_file.empty() ||
      !trust.recovery_file.empty())
    return fail(Code::kInvalid,
                "--admission-file replaces --bootstrap, a token and a recovery file; give one");
  if (flags.data.empty()) return fail(Code::kInvalid, "--admission-file needs --data");
  // If the key file is unreadable, start the server anyway, so that it reports the error.
  const auto may_start = [](const std::string& directory) {
    const auto own = read_own_key(directory);
    return own ? !own->chain.empty() : !own.error().is(Code::kNotFound);
  };
  for (Duration waited{}; !file_exists(file); waited += kLookEvery) {
    if (std::ranges::any_of(flags.data, may_start)) return flags;
    if (waited % kTellEvery == kTellAfter)
      warn(
          fmt::format("{} has no key, so this server waits for {}; see the log of dogfs "
                      "container admit, or run that command again",
                      flags.data.front(), file));
    std::this_thread::sleep_for(kLookEvery);
  }
  if (!may_create_cluster(file)) {
    trust.token_file = file;
    return flags;
  }
  if (!metadata)
    return fail(Code::kInvalid,
                "{} is meant for a metadata server; give each server its own volume", file);
  flags.bootstrap = true;
  flags.join.clear();
  trust.recovery_file = file;
  return flags;
}

}  // namespace dogfs::tool
