#pragma once
// Clearance: the data that the leader of a secure cluster adds to a command which it has
// authorised. Access policies are evaluated outside the state machine, so that replicas of
// different builds cannot disagree about them. The log entry only checks that the state is still as
// the leader saw it. Plain values.

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/limits.h"

namespace dogfs::metadata {

// A precondition of an authorised command: the metadata at `path`, on which the authorisation
// relied, must still have this digest (rules/cluster/preconditions.h).
struct Premise {
  std::string path;
  uint64_t digest = 0;
  bool tree = false;  // the digest also covers all entries below the path
  void describe(auto& fields) {
    fields(1, "path", path, limits::kPathBytesMax);
    fields.fixed(2, "digest", digest);
    fields(3, "tree", tree);
  }
  bool operator==(const Premise&) const = default;
};

struct Clearance {
  static constexpr size_t kPremisesMax = 4 * limits::kJoinedFilesMax;
  // Identifies the sender's key. A session serves only the key that opened it.
  uint64_t holder = 0;
  bool adopts = false;  // bind the session to the sender's key if it has no key yet
  std::vector<Premise> premises = {};
  // If the operation succeeds, the bucket or file at this path gets this ACL; "": it gets none.
  std::string owned_path = {};
  std::string acl = {};
  void describe(auto& fields) {
    fields.fixed(1, "holder", holder);
    fields(2, "adopts", adopts);
    fields(3, "premises", premises, kPremisesMax);
    fields(4, "owned_path", owned_path, limits::kPathBytesMax);
    fields(5, "acl", acl, limits::kLabelsBytesMax);
  }
  bool operator==(const Clearance&) const = default;
};

// The path by which a user got the handle of a file. The leader authorises a request by handle as a
// request for this path. Once the path names another file, the ticket proves that it named this
// file before.
struct Opening {
  static constexpr size_t kTicketBytes = 16;
  std::string path;
  std::string ticket = {};
  void describe(auto& fields) {
    fields(1, "path", path, limits::kPathBytesMax);
    fields(2, "ticket", ticket, kTicketBytes);
  }
  bool operator==(const Opening&) const = default;
};

}  // namespace dogfs::metadata
