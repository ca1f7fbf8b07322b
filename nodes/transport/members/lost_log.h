#pragma once
// How to recognise a metadata server that has lost its log to damage, and what to tell a person.
// The server's own log, `dogfs status` and `dogfs cluster status` all use these words. Pure.

#include <optional>
#include <string>
#include <string_view>

namespace dogfs::proto {
struct MetadataStatusReply;
}

namespace dogfs::nodes {

// The server's latest damage, if it has no log and no leader has admitted it again.
std::optional<std::string> damage_of_lost_log(const proto::MetadataStatusReply& status);

// A sentence without a full stop. `server` is its subject.
std::string lost_log_text(std::string_view server, std::string_view damage);

inline constexpr std::string_view kLostLogAdvice =
    "A server without a log gets the metadata from the others, as soon as they have a leader. If a "
    "majority has lost its logs, stop all metadata servers, and run dogfs admin recover with all "
    "their data directories";

}  // namespace dogfs::nodes
