#include "tools/dogfs/local_cluster/root_key.h"

#include <nlohmann/json.hpp>
#include <openssl/rand.h>

#include "core/base/check.h"
#include "tools/dogfs/cli/text_file.h"

namespace dogfs::tool {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

// Of the same form as those of AWS: clients and their configuration files take nothing else for
// granted.
constexpr size_t kIdLength = 20;
constexpr size_t kSecretLength = 40;
constexpr std::string_view kUpper = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
constexpr std::string_view kAny =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

// No node runs yet, so this asks the generator behind Env::secret_bytes itself.
std::string drawn(size_t length, std::string_view letters) {
  std::string out(length, '\0');
  CHECK(RAND_priv_bytes(reinterpret_cast<unsigned char*>(out.data()), static_cast<int>(length)) ==
        1);
  for (char& byte : out) byte = letters[static_cast<unsigned char>(byte) % letters.size()];
  return out;
}
static_assert(kUpper.size() == 32 && kAny.size() == 64, "no letter is more frequent than another");

Result<RootKey> make_key(const fs::path& file, bool secure) {
  RootKey root{.key = new_root_key(), .made = true, .secure = secure};
  json text{{"access_key", root.key.id}, {"secret_key", root.key.secret}};
  if (secure) text["secure"] = true;
  TRY_VOID(write_secret_file(file, text.dump(2) + '\n', Existing::kReplace));
  return root;
}

}  // namespace

RootKey::Pair new_root_key() {
  return {.id = drawn(kIdLength, kUpper), .secret = drawn(kSecretLength, kAny)};
}

Result<RootKey> read_root_key(const fs::path& path, bool secure) {
  std::error_code error;
  if (!fs::exists(path, error) && !error) return make_key(path, secure);
  TRY(file, read_json_text(path));
  const json text = json::parse(file, nullptr, false);
  const auto member = [&](const char* name) {
    return text.is_object() && text.contains(name) && text.at(name).is_string()
               ? text.at(name).get<std::string>()
               : std::string();
  };
  RootKey root{.key = {.id = member("access_key"), .secret = member("secret_key")}};
  root.secure = text.is_object() && text.contains("secure") && text.at("secure") == true;
  if (!root.key.id.empty() && !root.key.secret.empty()) return root;
  return fail(Code::kInvalid,
              "{} holds no key; it has to look like {{\"access_key\": \"...\", \"secret_key\": "
              "\"...\"}}. Without the file a new key is made",
              path.string());
}

}  // namespace dogfs::tool
