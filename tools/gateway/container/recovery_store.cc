#include "tools/gateway/container/recovery_store.h"

#include <nlohmann/json.hpp>

#include "core/s3/checksums/digest.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/gateway/container/kubernetes_api.h"

namespace dogfs::tool {

Task<Result<std::optional<std::string>>> RecoveryStore::read(Env& env) const {
  if (!file.empty()) {
    auto text = read_small_file(file);
    if (!text && text.error().is(Code::kNotFound)) co_return std::nullopt;
    co_return text;
  }
  CO_TRY(object, co_await ask_kubernetes(env, {.resource = "secrets/" + secret}));
  const std::string encoded = text_at(object, "/data/recovery.json");
  if (encoded.empty()) co_return std::nullopt;
  auto text = s3::from_base64(encoded);
  if (!text) co_return fail(Code::kCorrupt, "recovery.json in {} is not base64", name());
  co_return *std::move(text);
}

Task<Result<void>> RecoveryStore::write(Env& env, std::string text) const {
  if (!file.empty()) co_return write_secret_file(file, text, Existing::kRefuse);
  const nlohmann::json patch{{"stringData", {{"recovery.json", text}}}};
  CO_TRY_VOID(co_await ask_kubernetes(
      env, {.method = "PATCH", .resource = "secrets/" + secret, .body = patch.dump()}));
  co_return Result<void>();
}

}  // namespace dogfs::tool
