#include "tools/dogfs/local_cluster/recovery_file.h"

#include <nlohmann/json.hpp>

#include "net/system_secrets.h"
#include "tools/dogfs/cli/settings_file.h"
#include "tools/dogfs/cli/text_file.h"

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
  TRY(foundation, trust::Foundation::decode(*bytes));
  recovery.foundation = std::move(foundation);
  return recovery;
}

}  // namespace

Result<RecoveryFile> RecoveryFile::make(ClusterId cluster, const RootKey::Pair& root) {
  TRY(foundation,
      trust::Foundation::make(new_secret_key(), new_secret_key(), root.id, root.secret));
  while (!cluster) std::memcpy(&cluster.value, new_secret_key().data(), sizeof cluster.value);
  return RecoveryFile{.cluster = cluster, .foundation = std::move(foundation), .root = root};
}

Result<RecoveryFile> RecoveryFile::read(const std::filesystem::path& path) {
  const auto file = SettingsFile::read(path);
  if (!file && !file.error().is(Code::kInvalid)) return fail(file.error());
  // An error of the encoding is named.
  if (!file && std::filesystem::is_regular_file(path)) TRY_VOID(read_json_text(path));
  // The parser's own message would quote the file.
  auto recovery = file ? recovery_of(**file) : fail(Code::kInvalid, "it is not one JSON object");
  if (recovery) return recovery;
  return fail(Code::kInvalid, "{} is no whole recovery file: {}; take another copy of it",
              path.string(), recovery.error().message);
}

Result<void> RecoveryFile::write(const std::filesystem::path& path) const {
  const nlohmann::json text{{"format", kRecoveryFormat},
                            {"cluster", fmt::format("{:016x}", cluster.value)},
                            {"fingerprint", trust::fingerprint_text(foundation.fingerprint())},
                            {"foundation", crypto::to_hex(foundation.encode())},
                            {"access_key", root.id},
                            {"secret_key", root.secret}};
  return write_secret_file(path, text.dump(2) + '\n', Existing::kRefuse);
}

Profile RecoveryFile::profile(std::vector<Address> servers) const {
  return {.credentials = {.access_key = root.id,
                          .secret = root.secret,
                          .authorities = {foundation.fingerprint()}},
          .cluster = cluster,
          .servers = std::move(servers)};
}

}  // namespace dogfs::tool
