#pragma once
// What the metadata state machine can be told (Command) and what it answers (Response): the typed
// form of a log entry. Plain values; core/proto/namespace_codec gives them their bytes.
//
// Each operation is a struct in operations/, and a line of operations/table.def that says all else
// that there is to know of it. One of a client names its session and request, and is applied once
// however often it is sent. The others (leader_operation()) are proposed by the leader itself,
// carry no session, and do the same when applied twice. A refused operation changes nothing but the
// session's results.

#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/namespace/api/clearance.h"
#include "core/namespace/api/encryption/ring_messages.h"
#include "core/namespace/api/events/event_requests.h"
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

// "make_directory", for errors, traces and metrics.
std::string_view operation_name(const Operation& operation);
// The cluster version that brought it; what it says may need a later one (version_of()).
uint32_t operation_version(const Operation& operation);
// True for operations without a session, most of which only the leader itself proposes.
bool leader_operation(const Operation& operation);
// True for those of them that anybody may send: RegisterClient, what becomes of append blocks and
// of what lies in packs, and that a block is not what its digest says.
bool open_operation(const Operation& operation);
// True for operations that store something: not possible while the disks of the metadata are full.
// The others remove, free or keep the cluster going, and take next to nothing of the log.
bool needs_room(const Operation& operation);
// True for operations that are done while a namespace is imported, too.
bool allowed_in_import(const Operation& operation);
// True for operations that can give events in a watched bucket.
bool may_give_events(const Operation& operation);

inline constexpr uint32_t kCommandFormat = 1;

struct Command {
  ClientId client;               // 0 for a leader operation
  RequestId request;             // from 1 up, unique in the session
  RequestId acknowledged_below;  // answers to lower requests have arrived and may be forgotten
  WallTime wall;  // of the leader, for display; it can prolong a retention, and no more
  Operation operation;
  std::optional<Asker> asker = std::nullopt;          // present: permissions are checked
  std::optional<Clearance> clearance = std::nullopt;  // only the leader writes it
  std::optional<Route> route = std::nullopt;
  std::string transaction = {};  // only the leader writes it (partition/read_set.h)
  // Not 0: the leader proposes the command only in this incarnation. The state machine ignores it.
  Incarnation incarnation = {};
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
    fields(140, "incarnation", incarnation);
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
// kUnknown: the session is expired or the request was acknowledged long ago; whether it was applied
// is not known any more, and it was not applied now.
using Response = Result<Reply>;

}  // namespace dogfs::metadata

DOGFS_AS_VARIANT(dogfs::metadata::Operation);
DOGFS_AS_VARIANT(dogfs::metadata::Reply);
