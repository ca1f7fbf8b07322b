#include "tools/client/profile.h"

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <fstream>
#include <tuple>

#include <openssl/evp.h>

#include "core/base/saved_text.h"
#include "tools/client/private_file.h"
#include "tools/client/shell_word.h"
#include "tools/client/user_directories.h"

namespace dogfs {
namespace {

namespace fs = std::filesystem;

constexpr size_t kProfileBytesMax = 64 << 10;

// Quotes keep a part of the value from being read as a comment.
std::string as_profile_value(const std::string& value) {
  if (trim_secret_value(value) == value) return value;
  const std::string quoted = '"' + value + '"';
  return trim_secret_value(quoted) == value ? quoted : '\'' + value + '\'';
}

// Strips quotes and a trailing comment, unless that leaves a secret too short: earlier builds wrote
// passphrases such as "my #1 dog ..." without quotes.
std::string_view profile_value(std::string_view name, std::string_view text) {
  const std::string_view value = trim_secret_value(text);
  return name == "secret_key" && value.size() < trust::kSecretLettersMin ? without_padding(text)
                                                                         : value;
}

std::string variable(const char* name) {
  const char* const value = std::getenv(name);
  return std::string(without_padding(value == nullptr ? "" : value));
}

// Applies one setting, or returns false if it is invalid. `server` and `fingerprint` may repeat.
bool take_line(Profile& profile, std::string_view name, std::string_view value) {
  const auto once = [value](std::string& into) { return std::exchange(into, value).empty(); };
  if (name == "access_key") return once(profile.credentials.access_key);
  if (name == "secret_key") return once(profile.credentials.secret);
  if (name == "cluster") {
    const auto [rest, error] =
        std::from_chars(value.begin(), value.end(), profile.cluster.value, 16);
    return error == std::errc() && rest == value.end();
  }
  if (name == "server") {
    const auto address = Address::parse(value);
    if (address) profile.servers.push_back(*address);
    return address.has_value();
  }
  if (name != "fingerprint") return false;
  const auto fingerprint = trust::parse_fingerprint(value);
  if (fingerprint) profile.credentials.authorities.push_back(*fingerprint);
  return fingerprint.has_value();
}

// Parses all valid lines even after an error, so that a damaged profile still matches its cluster
// and is reported instead of skipped.
Result<void> read_lines(Profile& profile) {
  std::ifstream file(profile.file, std::ios::binary);
  if (!file) return fail(Code::kDenied, "cannot read the profile {}", profile.source());
  std::string text(kProfileBytesMax, '\0');
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<size_t>(file.gcount()));
  const auto lines = parse_text_lines(text);
  if (!lines) return fail(lines.error().in("the profile " + profile.source()));
  size_t wrong = 0;
  for (const auto& [number, whole] : *lines) {
    const std::string_view line = whole;
    const size_t equals = line.find('=');
    const std::string_view name = without_padding(line.substr(0, equals));
    const bool taken = equals != std::string_view::npos &&
                       take_line(profile, name, profile_value(name, line.substr(equals + 1)));
    if (!taken && wrong == 0) wrong = number;
  }
  if (wrong == 0) return {};
  return fail(Code::kInvalid,
              "line {} of the profile {} is not a valid cluster, server, fingerprint, access_key "
              "or secret_key; write the profile again with: dogfs login",
              wrong, profile.source());
}

bool is_profile_of(const fs::path& file, ClusterId cluster, const std::vector<Address>& servers) {
  std::error_code error;
  if (!fs::is_regular_file(file, error)) return false;
  Profile profile{.file = file};
  std::ignore = read_lines(profile);
  if (cluster) return profile.cluster == cluster;
  return std::ranges::find_first_of(profile.servers, servers) != profile.servers.end();
}

}  // namespace

std::string Profile::text() const {
  std::string out = "# An access key for DogFS. Keep this file to yourself.\n";
  out += fmt::format("cluster = {:016x}\n", cluster.value);
  for (const Address& server : servers) out += fmt::format("server = {}\n", server.to_string());
  for (const auto& authority : credentials.authorities)
    out += fmt::format("fingerprint = {}\n", trust::fingerprint_text(authority));
  return out + fmt::format("access_key = {}\nsecret_key = {}\n",
                           as_profile_value(credentials.access_key),
                           as_profile_value(credentials.secret));
}

Result<Profile> Profile::read(const fs::path& file) {
  std::error_code error;
  const fs::file_status status = fs::status(file, error);
  if (error)
    return fail(error == std::errc::permission_denied ? Code::kDenied : Code::kNotFound,
                "cannot read the profile {}: {}", file.string(), error.message());
  if (!is_private_file(file, status.permissions()))
    return fail(Code::kDenied,
                "other users have access to the profile {0}, so it is not used; close it with: "
                "chmod 600 {0}",
                tool::as_shell_word(file.string()));
  Profile profile{.file = file};
  TRY_VOID(read_lines(profile));
  if (profile.credentials.access_key.empty() || profile.credentials.secret.empty())
    return fail(Code::kInvalid,
                "the profile {} lacks access_key or secret_key; write it again with: dogfs login",
                file.string());
  return profile;
}

std::string Profile::source() const { return file.empty() ? "DOGFS_ACCESS_KEY" : file.string(); }

Result<std::optional<Profile>> profile_of_variables() {
  Profile profile{.credentials = {.access_key = variable("DOGFS_ACCESS_KEY"),
                                  .secret = variable("DOGFS_SECRET_KEY")}};
  if (profile.credentials.access_key.empty() != profile.credentials.secret.empty())
    return fail(Code::kInvalid, "set both DOGFS_ACCESS_KEY and DOGFS_SECRET_KEY, or neither");
  if (profile.credentials.access_key.empty()) {
    const std::string file = variable("DOGFS_PROFILE");
    if (file.empty()) return std::nullopt;
    TRY(named, Profile::read(file));
    return named;
  }
  return profile;
}

fs::path login_file(ClusterId cluster) {
  const fs::path directory = profiles_directory();
  return directory.empty() ? directory : directory / fmt::format("{:016x}.profile", cluster.value);
}

std::optional<fs::path> find_login(ClusterId cluster, const std::vector<Address>& servers) {
  std::error_code error;
  if (cluster) {
    const fs::path file = login_file(cluster);
    return fs::exists(file, error) ? std::optional(file) : std::nullopt;
  }
  std::optional<fs::path> newest;
  for (fs::directory_iterator entry(profiles_directory(), error), end; !error && entry != end;
       entry.increment(error)) {
    const fs::path& file = entry->path();
    if (file.extension() != ".profile" || !is_profile_of(file, cluster, servers)) continue;
    std::error_code gone;
    if (!newest || fs::last_write_time(file, gone) > fs::last_write_time(*newest, gone))
      newest = file;
  }
  return newest;
}

namespace {

Result<std::optional<Profile>> first_profile(ClusterId cluster, const std::vector<Address>& servers,
                                             const fs::path& directory) {
  if (auto named = profile_of_variables(); !named || *named) return named;
  std::optional<fs::path> file = find_login(cluster, servers);
  std::error_code error;
  if (!file && !directory.empty() && fs::exists(directory / kAdminProfileName, error))
    file = directory / kAdminProfileName;
  if (!file && directory.empty())
    for (const fs::path& local : {fs::path(variable("DOGFS_CLUSTER")), last_cluster_directory()})
      if (!file && !local.empty() && is_profile_of(local / kAdminProfileName, cluster, servers))
        file = local / kAdminProfileName;
  if (!file) return std::nullopt;
  TRY(profile, Profile::read(*file));
  return profile;
}

}  // namespace

Result<std::optional<Profile>> find_profile(ClusterId cluster, const std::vector<Address>& servers,
                                            const fs::path& directory) {
  TRY(profile, first_profile(cluster, servers, directory));
  return with_pinned_authority(std::move(profile));
}

Result<std::optional<Profile>> with_pinned_authority(std::optional<Profile> profile) {
  const std::string text = variable("DOGFS_FINGERPRINT");
  if (text.empty()) return profile;
  const auto fingerprint = trust::parse_fingerprint(text);
  if (!fingerprint) return fail(fingerprint.error().in("DOGFS_FINGERPRINT"));
  if (!profile)
    return fail(Code::kDenied,
                "DOGFS_FINGERPRINT asks for a secure cluster, and there is no access key; run "
                "dogfs login, or set DOGFS_ACCESS_KEY and DOGFS_SECRET_KEY");
  profile->credentials.authorities = {*fingerprint};
  return profile;
}

Result<std::shared_ptr<trust::Trust>> trust_of(const std::optional<Profile>& profile) {
  if (!profile) return nullptr;
  EVP_KEYMGMT* const keys = EVP_KEYMGMT_fetch(nullptr, "ED25519", nullptr);
  if (keys == nullptr)
    return fail(Code::kUnsupported,
                "OpenSSL offers no Ed25519, which a secure cluster needs; see its providers in "
                "openssl.cnf");
  EVP_KEYMGMT_free(keys);
  auto trust = trust::Trust::of_client(profile->credentials);
  if (!trust) return fail(trust.error().in(profile->source()));
  return trust;
}

}  // namespace dogfs
