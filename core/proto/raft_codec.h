#pragma once
// The wire form of core/raft/messages.h. Everything decoded is validated and
// bounded, for bytes may come from anybody; whether a message makes sense to a group at this moment
// is its core's affair.

#include <span>
#include <vector>

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/base/limits.h"
#include "core/proto/messages.h"
#include "core/proto/wire_writer.h"
#include "core/raft/messages.h"

namespace dogfs::proto {

template <>
inline constexpr WireField kFieldOf<raft::VoteRequest>{2, "vote_request"};
template <>
inline constexpr WireField kFieldOf<raft::VoteReply>{3, "vote_reply"};
template <>
inline constexpr WireField kFieldOf<raft::AppendRequest>{4, "append_request"};
template <>
inline constexpr WireField kFieldOf<raft::AppendReply>{5, "append_reply"};
template <>
inline constexpr WireField kFieldOf<raft::TimeoutNow>{6, "timeout_now"};

// One frame. It travels one-way, and may hold messages of many groups.
struct RaftMessages {
  std::vector<raft::Message> messages;
  void describe(auto& fields) { fields(1, "messages", messages, limits::kRaftMessagesPerFrameMax); }
};

// One piece of a snapshot file. The receiver keeps pieces in order and answers with its progress,
// so that a broken transfer resumes.
struct RaftSnapshotPieceRequest {
  raft::SnapshotOffer offer;
  uint64_t file_bytes = 0;
  uint32_t file_checksum = 0;  // CRC32C of the whole file
  uint64_t offset = 0;
  Buffer bytes;  // travel beside the message
  void describe(auto& fields) {
    fields(1, "offer", offer);
    fields(2, "file_bytes", file_bytes);
    fields(3, "file_checksum", file_checksum);
    fields(4, "offset", offset);
  }
};

// Messages to one node, of any groups, in as few frames as they fit; each at most
// limits::kFrameMessageBytesMax and kRaftMessagesPerFrameMax. Order is kept.
std::vector<Buffer> encode_raft_frames(std::span<const raft::Message> messages);
// kInvalid for bytes that are no such frame or break a bound; kUnsupported for a kind of message or
// entry that this build does not know. One bad message refuses the whole frame.
Result<std::vector<raft::Message>> decode_raft_frame(const Buffer& frame);

// kInvalid for an offer without members, a position or a possible configuration.
Result<> validate(const raft::SnapshotOffer& offer);

}  // namespace dogfs::proto
