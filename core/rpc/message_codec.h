#pragma once
// The messages of typed calls: a protobuf on one side, a Buffer of its bytes on the other. Bytes
// that come in may be from anybody; those that are no such message are kInvalid. Stateless; used by
// the typed calls of client.h and server.h, and by whoever sends protobufs one-way.

#include <optional>

#include <google/protobuf/message_lite.h>

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/env/stored_range.h"

namespace dogfs::rpc {

// A typed reply and the bulk bytes beside it.
template <class Message>
struct Answer {
  Message message;
  Buffer bulk;
  std::optional<uint32_t> bulk_crc = std::nullopt;  // as in Reply
  StoredRange stored = {};                          // likewise
};

Buffer serialize(const google::protobuf::MessageLite& message);
// kInvalid if the bytes are not such a message.
Result<void> parse(const Buffer& bytes, google::protobuf::MessageLite& message);

// A struct of core/proto/messages.def.
template <class Message>
concept Described = requires(const Message& message) { to_wire(message); };

Buffer serialize(const Described auto& message) { return Buffer::take(to_wire(message)); }
Result<void> parse(const Buffer& bytes, Described auto& message) {
  return from_wire(bytes.text(), message);
}

}  // namespace dogfs::rpc
