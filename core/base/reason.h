#pragma once
// ErrorReason: the cause of an error, where a caller must tell apart errors of the same Code.
// Programs decide by code and reason, never by the message (README.md).
//
// The numbers are sent and stored, so they never change. A reader keeps a number that it does not
// know, and then acts on the code alone.

#include <cstdint>

namespace dogfs {

enum class ErrorReason : uint8_t {
  kNone = 0,

  // Errors about servers and metadata groups.
  kOverloaded = 1,         // the server shed the request
  kGroupLost = 2,          // a server cannot reach the metadata group Error::group
  kNoGroupLeader = 3,      // the caller found no leader of the metadata group Error::group
  kOutdatedClearance = 4,  // rights changed between their check and the log entry
  kRightsPending = 5,      // a change of rights has not reached every group yet
  kStaleDecision = 6,      // a key or its bucket changed after the gateway had checked the request
  kEarlierSession = 7,     // the upload belongs to a session that has expired
  kOtherHistory = 8,       // the change was made up before a recovery or an import
  kRefusedAfterDoubt = 9,  // the leader refuses a request of which an earlier copy got no answer

  // Errors in resolving a path.
  kNotDirectory = 10,
  kIsDirectory = 11,
  kNotEmpty = 12,
  kPathTooLong = 13,

  // A directory refuses new data.
  kQuota = 20,
  kNeedsEncryption = 21,  // plain bytes were sent to an encrypted directory
  kWeakerBlocks = 22,     // the blocks to share are less durable than the directory demands

  // Errors of reads and leases.
  kChangedMeanwhile = 40,  // another client changed the file during the request

  // Errors about snapshots of directory trees.
  kNoSnapshot = 110,  // the snapshot is missing, and not only a path in it
};

using Reason = ErrorReason;  // former name, kept for source compatibility

}  // namespace dogfs
