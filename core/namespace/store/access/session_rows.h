#pragma once
// Opens and ends sessions, and stores the responses to their requests. In a partitioned cluster the
// root group registers a client, and each other metadata group keeps a session of its own for that
// client. So no transaction locks a session.

#include <cstdint>
#include <optional>

#include "core/namespace/api/commands.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Allocates a client id for a caller whose authentication key is identified by `holder`.
ClientId new_client(Tables& tables, uint64_t holder);
// The session of a command's client; nothing if it has expired.
std::optional<SessionRow> session_for(Tables& tables, const Command& command);
// Erases a session and its responses. No request from before the log entry `index` opens it again.
void expire_session(Tables& tables, ClientId client, LogIndex index);

void put_result(Tables& tables, ClientId client, RequestId request, const Response& response);
// Erases the responses to the requests from `from` on and below `below`; returns their number.
uint32_t erase_results(Tables& tables, ClientId client, RequestId below, RequestId from = {});

}  // namespace dogfs::metadata
