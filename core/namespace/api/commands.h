#pragma once
// The input (Command) and the output (Response) of the metadata state machine: the typed form of a
// log entry. Plain values; core/proto/namespace_codec encodes them.
//
// Each operation is a struct in operations/, and a line of operations/table.def that lists its
// properties. A client's operation names its session and request, and is applied once however often
// it is sent. The others (leader_operation()) are proposed by the leader itself, carry no session,
// and are idempotent. A refused operation changes nothing but the session's results.

#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/namespace/api/clearance.h"
#include "core/namespace/api/encryption/ring_messages.h"
#include "core/namespace/api/inode.h"
#include "core/namespace/api/one_of.h"
#include "core/namespace/api/operations/appends.h"
#include "core/namespace/api/operations/background.h"
#include "core/namespace/api/operations/cluster.h"
#include "core/namespace/api/operations/directories.h"
#include "core/namespace/api/operations/files.h"
#include "core/namespace/api/operations/groups.h"
#include "core/namespace/api/operations/inodes.h"
#include "core/namespace/api/operations/mounts.h"
#include "core/namespace/api/operations/objects.h"
#include "core/namespace/api/operations/repair.h"
#include "core/namespace/api/operations/replies.h"
#include "core/namespace/api/operations/rewriting.h"
#include "core/namespace/api/schedules/schedules.h"
#include "core/namespace/api/snapshots/tree_snapshots.h"

namespace dogfs::metadata {

namespace detail {
using Operations = OneOf<void
#define OPERATION(type, ...) , type
#include "core/namespace/api/operations/table.def"
                         >;
}  // namespace detail
struct Operation : detail::Operations {
  using detail::Operations::OneOf;
  bool operator==(const Operation& other) const { return equals(other); }
};

// The operation's name for errors, traces and metrics, such as "make_directory".
std::string_view operation_name(const Operation& operation);
// The cluster version that introduced the operation. Its fields may need more (version_of()).
uint32_t operation_version(const Operation& operation);
// True for operations without a session, most of which only the leader itself proposes.
bool leader_operation(const Operation& operation);
// True for sessionless operations that any peer may send: RegisterClient, state changes of append
// blocks and packs, and reports that a block does not match its digest.
bool open_operation(const Operation& operation);
// True for operations that store data, which are refused while the metadata disks are full. The
// other operations delete data or keep the cluster running, and need very little log space.
bool needs_room(const Operation& operation);
// True for operations that are allowed while a namespace is being imported.
bool allowed_in_import(const Operation& operation);

inline constexpr uint32_t kCommandFormat = 1;

struct Command {
  ClientId client;               // the sender's session; 0 for an operation without a session
  RequestId request;             // from 1 up, unique in the session
  RequestId acknowledged_below;  // answers to lower requests have arrived and may be forgotten
  WallTime wall;  // the leader's clock, for display; its only effect is to prolong a retention
  Operation operation;
  std::optional<Asker> asker = std::nullopt;          // the caller; absent: no permission checks
  std::optional<Clearance> clearance = std::nullopt;  // authorisation data, added by the leader
  std::optional<Route> route = std::nullopt;
  std::string transaction = {};  // an encoded Transaction, added by the leader
  void describe(auto& fields) {
    fields.constant(1, "format", kCommandFormat);
    fields(2, "client", client);
    fields(3, "request", request);
    fields(4, "acknowledged_below", acknowledged_below);
    fields(5, "wall", wall);
    fields(6, "asker", asker);
    fields(7, "clearance", clearance);
    fields(8, "route", route);
    fields(9, "transaction", transaction, limits::kProposalBytesMax);
    fields.one_of("operation", operation);
  }
  bool operator==(const Command&) const = default;
};

namespace detail {
using Replies = OneOf<void
#define REPLY(type, ...) , type
#include "core/namespace/api/operations/table.def"
                      >;
}  // namespace detail
struct Reply : detail::Replies {
  using detail::Replies::OneOf;
  bool operator==(const Reply& other) const { return equals(other); }
};
// The result of a command. kUnknown: the session has expired or has forgotten the request. The
// command was not applied now, but may have been applied earlier.
using Response = Result<Reply>;

}  // namespace dogfs::metadata

DOGFS_AS_VARIANT(dogfs::metadata::Operation);
DOGFS_AS_VARIANT(dogfs::metadata::Reply);
