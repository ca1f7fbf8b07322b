#include "core/trust/principal.h"

#include <fmt/format.h>

namespace dogfs::trust {

std::string_view mode_name(Mode mode) {
  switch (mode) {
    case Mode::kOff: return "off";
    case Mode::kAllow: return "allow";
    case Mode::kRequire: return "require";
  }
  return "unknown";
}

std::string_view role_name(Role role) {
  switch (role) {
    case Role::kNobody: return "nobody";
    case Role::kMetadata: return "metadata";
    case Role::kChunk: return "chunk";
    case Role::kGateway: return "gateway";
    case Role::kAdmin: return "admin";
    case Role::kUser: return "user";
    case Role::kStranger: return "stranger";
    case Role::kUnchecked: return "unchecked";
  }
  return "unknown";
}

std::string Principal::to_string() const {
  switch (role) {
    case Role::kMetadata:
    case Role::kChunk: return fmt::format("the {} server {}", role_name(role), name);
    case Role::kGateway: return "a gateway";
    case Role::kAdmin:
    case Role::kUser: return fmt::format("the {} {}", role_name(role), name);
    case Role::kNobody:
    case Role::kStranger:
    case Role::kUnchecked: break;
  }
  return key ? "a caller whose key this server does not know" : "a caller without credentials";
}

}  // namespace dogfs::trust
