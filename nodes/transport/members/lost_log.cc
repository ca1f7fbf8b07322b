#include "nodes/transport/members/lost_log.h"

#include <fmt/format.h>

#include "core/proto/admin_messages.h"

namespace dogfs::nodes {

std::optional<std::string> damage_of_lost_log(const proto::MetadataStatusReply& status) {
  if (!status.damage || !status.members.empty()) return std::nullopt;
  return status.damage->reason;
}

std::string lost_log_text(std::string_view server, std::string_view damage) {
  return fmt::format("{} has no log after damage on its disk ({})", server, damage);
}

}  // namespace dogfs::nodes
