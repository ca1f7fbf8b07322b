#include "tools/dogfs/local_cluster/recovery_file.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "core/trust/root_keys.h"
#include "net/system_secrets.h"
#include "tools/dogfs/cli/settings/settings_file.h"
#include "tools/dogfs/cli/settings/text_file.h"

namespace dogfs::tool {
namespace {

constexpr uint64_t kRecoveryFormat = 1;

crypto::Key new_secret_key() {
  crypto::Key key{};
  net::system_secrets().fill(key);
  return key;
}

Result<RecoveryFile> recovery_of(SettingsFile& file) {
  const Settings settings = file.root();
  (void)settings.number("format", {kRecoveryFormat, kRecoveryFormat});
  RecoveryFile recovery{.cluster = ClusterId(settings.digits("cluster", 16)),
                        .foundation = {},
                        .root = {settings.text("access_key"), settings.text("secret_key")}};
  const auto bytes = crypto::from_hex(settings.text("foundation"));
  TRY_VOID(file.finish());
  if (!bytes || !recovery.cluster) return fail(Code::kInvalid, "its id or its keys are damaged");
  TRY(foundation, trust::BootstrapSecrets::decode(*bytes));
  const crypto::Key root = trust::root_identity(recovery.root.id, recovery.root.secret);
  if (std::ranges::count(foundation.root_keys, root, &trust::ClientKey::key) == 0)
    return fail(Code::kInvalid,
                "its access_key and secret_key are not the root key of its authority");
  recovery.foundation = std::move(foundation);
  return recovery;
}

}  // namespace

Result<RecoveryFile> RecoveryFile::make(ClusterId cluster, const RootKey::KeyPair& root) {
  TRY(foundation,
      trust::BootstrapSecrets::make(new_secret_key(), new_secret_key(), root.id, root.secret));
  while (!cluster) std::memcpy(&cluster.value, new_secret_key().data(), sizeof cluster.value);
  return RecoveryFile{.cluster = cluster, .foundation = std::move(foundation), .root = root};
}

Result<RecoveryFile> RecoveryFile::read(const std::filesystem::path& path) {
  const auto file = SettingsFile::read(path);
  if (!file && !file.error().is(Code::kInvalid)) return fail(file.error());
  // Reports a wrong text encoding with its own message.
  if (!file && std::filesystem::is_regular_file(path)) TRY_VOID(read_json_text(path));
  // Hide the parser's message, which could quote secrets from the file.
  auto recovery = file ? recovery_of(**file) : fail(Code::kInvalid, "it is not one JSON object");
  if (recovery) return recovery;
  return fail(Code::kInvalid, "{} is no whole recovery file: {}; take another copy of it",
              path.string(), recovery.error().message);
}

std::string RecoveryFile::text() const {
  const nlohmann::json text{{"format", kRecoveryFormat},
                            {"cluster", fmt::format("{:016x}", cluster.value)},
                            {"fingerprint", trust::fingerprint_text(foundation.fingerprint())},
                            {"foundation", crypto::to_hex(foundation.encode())},
                            {"access_key", root.id},
                            {"secret_key", root.secret}};
  return text.dump(2) + '\n';
}

Result<void> RecoveryFile::write(const std::filesystem::path& path) const {
  return write_secret_file(path, text(), Existing::kRefuse);
}

Profile RecoveryFile::profile(std::vector<Address> servers) const {
  return {.credentials = {.access_key = root.id,
                          .secret = root.secret,
                          .authorities = {foundation.fingerprint()}},
          .cluster = cluster,
          .servers = std::move(servers)};
}

}  // namespace dogfs::tool
