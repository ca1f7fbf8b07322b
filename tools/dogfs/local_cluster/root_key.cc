#include "tools/dogfs/local_cluster/root_key.h"

#include <charconv>

#include <nlohmann/json.hpp>
#include <openssl/rand.h>

#include "core/base/check.h"
#include "core/base/saved_text.h"
#include "tools/client/shell_word.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/cli/warning.h"
#include "tools/dogfs/local_cluster/recovery_file.h"

namespace dogfs::tool {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

// Keys have the same form as those of AWS, the only form that all clients and their configuration
// files accept.
constexpr size_t kIdLength = 20;
constexpr size_t kSecretLength = 40;
constexpr std::string_view kUpper = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
constexpr std::string_view kAny =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

// Generates a secret directly with OpenSSL, since no Env exists yet.
std::string random_string(size_t length, std::string_view letters) {
  std::string out(length, '\0');
  CHECK(RAND_priv_bytes(reinterpret_cast<unsigned char*>(out.data()), static_cast<int>(length)) ==
        1);
  for (char& byte : out) byte = letters[static_cast<unsigned char>(byte) % letters.size()];
  return out;
}
static_assert(kUpper.size() == 32 && kAny.size() == 64, "no letter is more frequent than another");

Result<RootKey> make_key(const fs::path& file) {
  RootKey root{.key = new_root_key(), .made = true};
  const auto written = root.write(file);
  if (written) return root;
  // Another gateway created the key file concurrently, so use its key.
  if (written.error().is(Code::kExists) && file_exists(file)) return read_root_key(file);
  return fail(written.error());
}

void warn_if_others_read(const fs::path& file) {
  std::error_code error;
  if ((fs::status(file, error).permissions() & fs::perms::others_read) != fs::perms::none)
    warn(fmt::format("all users may read {0}; close it: chmod 600 {0}",
                     as_shell_word(file.string())));
}

Result<RootKey> read_key_directory(const fs::path& directory) {
  RootKey root;
  for (const auto& [name, value] :
       {std::pair("access-key", &root.key.id), std::pair("secret-key", &root.key.secret)}) {
    const auto text = read_small_file(directory / name);
    if (!text)
      return fail(
          text.error().code,
          "{}; a root key is a file, or a directory with the files access-key and secret-key",
          text.error().message);
    TRY(saved, parse_secret_text(*text));
    if (saved.empty())
      return fail(Code::kInvalid, "{} is empty; put that half of the root key into it",
                  (directory / name).string());
    *value = std::move(saved);
  }
  return root;
}

}  // namespace

Result<void> RootKey::check_made_for(ClusterId meant, const std::string& file) const {
  if (!cluster || cluster == meant) return {};
  return fail(Code::kDenied,
              "{} holds the root key of another cluster, {:016x}; each cluster needs a root key of "
              "its own, so name another file",
              file, cluster.value);
}

std::string RootKey::text() const {
  json text{{"access_key", key.id}, {"secret_key", key.secret}};
  if (secure) text["secure"] = true;
  if (cluster) text["cluster"] = fmt::format("{:016x}", cluster.value);
  return text.dump(2) + '\n';
}

Result<void> RootKey::write(const fs::path& file) const {
  return write_secret_file(file, text(), Existing::kRefuse);
}

RootKey::KeyPair new_root_key() {
  return {.id = random_string(kIdLength, kUpper), .secret = random_string(kSecretLength, kAny)};
}

Result<RootKey> read_root_key(const fs::path& path) {
  std::error_code error;
  if (!fs::exists(path, error) && !error) return make_key(path);
  if (fs::is_directory(path, error)) return read_key_directory(path);
  TRY(file, read_json_text(path));
  const json text = json::parse(file, nullptr, false);
  const auto member = [&](const char* name) {
    return text.is_object() && text.contains(name) && text.at(name).is_string()
               ? text.at(name).get<std::string>()
               : std::string();
  };
  warn_if_others_read(path);
  if (text.contains("foundation")) {
    TRY(recovery, RecoveryFile::read(path));
    return recovery.root_key();
  }
  RootKey root{.key = {.id = member("access_key"), .secret = member("secret_key")}};
  root.secure = text.is_object() && text.contains("secure") && text.at("secure") == true;
  const std::string cluster = member("cluster");
  std::from_chars(cluster.data(), cluster.data() + cluster.size(), root.cluster.value, 16);
  if (!root.key.id.empty() && !root.key.secret.empty()) return root;
  return fail(Code::kInvalid,
              "{} holds no key; it has to look like {{\"access_key\": \"...\", \"secret_key\": "
              "\"...\"}}; keep it, and give another copy of the root key or the recovery file",
              path.string());
}

}  // namespace dogfs::tool
