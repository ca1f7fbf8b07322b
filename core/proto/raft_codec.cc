#include "core/proto/raft_codec.h"

#include <algorithm>
#include <limits>

#include "core/base/check.h"
#include "core/proto/wire_reader.h"

namespace dogfs::proto {
namespace {

// RaftMessages without a copy of the messages.
struct OutgoingRaftFrame {
  std::span<const raft::Message> messages;
  void describe(WireWriter& fields) const {
    for (const raft::Message& message : messages) fields.always(1, "messages", message);
  }
};

Result<> check_envelope(const raft::Envelope& envelope) {
  if (envelope.from.node && envelope.from.store && envelope.to.node && envelope.to.store) return {};
  return fail(Code::kInvalid, "a raft message from {} to {}", envelope.from, envelope.to);
}

// An entry's index is not sent: it follows from the entry's place.
Result<> number_entries(raft::AppendRequest& request) {
  LogIndex index = request.previous.index;
  if (index.value > std::numeric_limits<uint64_t>::max() - request.entries.size())
    return fail(Code::kInvalid, "an append after entry {}", index);
  for (raft::Entry& entry : request.entries) {
    entry.index = index = index.next();
    if (entry.kind < raft::EntryKind::kNormal || entry.kind > raft::EntryKind::kConfiguration)
      return fail(Code::kUnsupported, "log entry {} is of the unknown kind {}", index,
                  static_cast<int>(entry.kind));
  }
  return {};
}

}  // namespace

std::vector<Buffer> encode_raft_frames(std::span<const raft::Message> messages) {
  // Tag and length in front of each message within its frame.
  constexpr size_t kMessageHeadBytes = 8;
  std::vector<Buffer> frames;
  while (!messages.empty()) {
    const size_t most = std::min<size_t>(messages.size(), limits::kRaftMessagesPerFrameMax);
    size_t count = 0;
    for (size_t bytes = 0; count < most; ++count) {
      bytes += WireWriter::size_of(messages[count]) + kMessageHeadBytes;
      if (count > 0 && bytes > limits::kFrameMessageBytesMax) break;
    }
    frames.push_back(
        Buffer::take(WireWriter::measured_bytes_of(OutgoingRaftFrame{messages.first(count)})));
    CHECK(frames.back().size() <= limits::kFrameMessageBytesMax);
    messages = messages.subspan(count);
  }
  return frames;
}

Result<std::vector<raft::Message>> decode_raft_frame(const Buffer& bytes) {
  RaftMessages frame;
  TRY_VOID(WireReader::read_call(bytes.text(), "a raft frame", frame));
  for (raft::Message& message : frame.messages) {
    TRY_VOID(check_envelope(message.envelope));
    if (auto* append = std::get_if<raft::AppendRequest>(&message.body))
      TRY_VOID(number_entries(*append));
  }
  return std::move(frame.messages);
}

Result<> validate(const raft::SnapshotOffer& offer) {
  TRY_VOID(check_envelope(offer.envelope));
  const auto& [last, configuration] = offer.snapshot;
  if (configuration.empty() || !configuration.valid() || !last.index || !last.term)
    return fail(Code::kInvalid, "a snapshot at {} with an impossible configuration", last);
  return {};
}

}  // namespace dogfs::proto
