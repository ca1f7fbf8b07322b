#include "core/namespace/store/access/session_rows.h"

#include <string>
#include <vector>

#include "core/base/digest.h"
#include "core/base/limits.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/response_coding.h"

namespace dogfs::metadata {
namespace {

// The highest bits of a client id name the key that opened the session, so that no other key can
// open it first in another metadata group.
constexpr int kHolderTagShift = 52;

uint64_t tag_of_holder(uint64_t holder) {
  return holder == 0 ? 0 : (Digest().add(holder).value() >> kHolderTagShift) | 1;
}

uint32_t erase_range(Tables& tables, const std::string& begin, const std::string& end) {
  std::vector<std::string> keys;
  for (auto at = tables.unguarded().tree().seek(begin); at.valid() && at.key() < end; at.next()) {
    keys.emplace_back(at.key());
  }
  for (const auto& key : keys) tables.erase(key);
  return static_cast<uint32_t>(keys.size());
}

}  // namespace

ClientId new_client(Tables& tables, uint64_t holder) {
  SettingsRow row = tables.settings();
  const uint64_t tag = tables.local().partitioned() ? tag_of_holder(holder) : 0;
  const ClientId client(row.next_client++ | tag << kHolderTagShift);
  tables.put(row);
  return client;
}

// A metadata group opens a client's session with the client's first request. That request must be
// younger than the end of every earlier session here, because such a session may have applied it
// already. The session's epoch stores that bound.
std::optional<SessionRow> session_for(Tables& tables, const Command& command) {
  const LeaseIndex& leases = tables.local().leases();
  if (!tables.local().partitioned() || !command.route) return leases.session(command.client);
  auto found = leases.session(command.client);
  if (!found && leases.sessions().size() < limits::kSessionsMax) {
    const uint64_t holder = command.clearance ? command.clearance->holder : 0;
    const uint64_t tag = command.client.value >> kHolderTagShift;
    if (!command.client || (tag != 0 && holder != 0 && tag != tag_of_holder(holder))) return {};
    found = {.epoch = Epoch(tables.local().group().expired_at.value + 1),
             .acknowledged_below = {},
             .results = 0,
             .holder = holder};
  }
  if (!found || command.route->seen.value + 1 < found->epoch.value) return std::nullopt;
  if (!leases.session(command.client)) tables.put(command.client, *found);
  return found;
}

void expire_session(Tables& tables, ClientId client, LogIndex index) {
  const auto last_result = key::result(client, RequestId(UINT64_MAX));
  erase_range(tables, key::session(client), last_result + std::string(1, '\0'));
  if (!tables.local().partitioned()) return;
  GroupRow row = tables.local().group();
  row.expired_at = index;
  tables.put(row);
}

void put_result(Tables& tables, ClientId client, RequestId request, const Response& response) {
  const bool with_reason = !response && has_cluster_version(tables, kStoredReasonsVersion);
  tables.store().write(key::result(client, request), encode_response(response, with_reason));
}

uint32_t erase_results(Tables& tables, ClientId client, RequestId below, RequestId from) {
  return erase_range(tables, key::result(client, from), key::result(client, below));
}

}  // namespace dogfs::metadata
