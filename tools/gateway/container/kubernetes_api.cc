#include "tools/gateway/container/kubernetes_api.h"

#include <cstdlib>

#include <nlohmann/json.hpp>

#include "tools/dogfs/cli/settings/setting_text.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/gateway/container/short_exchange.h"

namespace dogfs::tool {
namespace {

constexpr std::string_view kServiceAccount = "/var/run/secrets/kubernetes.io/serviceaccount";

Result<ShortRequest> request_for_kubernetes(const KubernetesCall& call) {
  const char* const host = std::getenv("KUBERNETES_SERVICE_HOST");
  const char* const port = std::getenv("KUBERNETES_SERVICE_PORT");
  if (host == nullptr || port == nullptr)
    return fail(
        Code::kInvalid,
        "KUBERNETES_SERVICE_HOST or KUBERNETES_SERVICE_PORT is not set; run this command in a pod");
  TRY(server,
      Address::parse(std::string_view(host).contains(':') ? fmt::format("[{}]:{}", host, port)
                                                          : fmt::format("{}:{}", host, port)));
  TRY(token, read_small_file(fmt::format("{}/token", kServiceAccount)));
  TRY(space, read_small_file(fmt::format("{}/namespace", kServiceAccount)));
  return ShortRequest{
      .server = server,
      .method = call.method,
      .target =
          fmt::format("/{}/namespaces/{}/{}", call.group, trimmed_setting(space), call.resource),
      .headers = fmt::format(
          "authorization: Bearer {}\r\ncontent-type: application/{}\r\nuser-agent: dogfs\r\n",
          trimmed_setting(token), call.method == "PATCH" ? "merge-patch+json" : "json"),
      .body = call.body};
}

}  // namespace

Task<Result<nlohmann::json>> ask_kubernetes(Env& env, KubernetesCall call) {
  CO_TRY(request, request_for_kubernetes(call));
  net::TlsClient tls(env, request.server.host);
  CO_TRY_VOID(tls.load(fmt::format("{}/ca.crt", kServiceAccount)));
  CO_TRY(answer, co_await exchange_once(env, &tls, std::move(request)));
  auto object = nlohmann::json::parse(answer.body, nullptr, false);
  if (answer.status / 100 == 2 && object.is_object()) co_return object;
  const bool denied = answer.status == 401 || answer.status == 403;
  const Code refusal = denied ? Code::kDenied : Code::kUnavailable;
  co_return fail(answer.status == 404 ? Code::kNotFound : refusal,
                 "Kubernetes answers {} to {} {}: {}", answer.status, call.method, call.resource,
                 text_at(object, "/message"));
}

const nlohmann::json& json_at(const nlohmann::json& object, const std::string& pointer) {
  static const nlohmann::json kMissing;
  const nlohmann::json::json_pointer path(pointer);
  return object.contains(path) ? object.at(path) : kMissing;
}

std::string text_at(const nlohmann::json& object, const std::string& pointer) {
  const nlohmann::json& value = json_at(object, pointer);
  return value.is_string() ? value.get<std::string>() : "";
}

}  // namespace dogfs::tool
