#pragma once
// Calls to the API server of Kubernetes, from a pod with the token of its service account. Each
// call reads the token anew, since the kubelet replaces it.

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "core/base/error.h"
#include "core/env/env.h"

namespace dogfs::tool {

struct KubernetesCall {
  std::string method = "GET";
  std::string group = "api/v1";
  std::string resource;  // within the pod's namespace, as in "pods/NAME/eviction"
  std::string body;      // JSON; for PATCH, a merge patch
};

// Calls the API server. Passes on kNotFound and kDenied; fails with kInvalid outside a pod, and
// with kUnavailable for other errors.
Task<Result<nlohmann::json>> ask_kubernetes(Env& env, KubernetesCall call);

// The value at a pointer such as "/metadata/name"; null if there is none.
const nlohmann::json& json_at(const nlohmann::json& object, const std::string& pointer);
// The string at a JSON pointer; empty if the value is missing or is not a string.
std::string text_at(const nlohmann::json& object, const std::string& pointer);

}  // namespace dogfs::tool
