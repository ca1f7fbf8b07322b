#include "core/rpc/message_codec.h"

namespace dogfs::rpc {

Buffer serialize(const google::protobuf::MessageLite& message) {
  return Buffer::written(message.ByteSizeLong(),
                         [&](uint8_t* to) { message.SerializeWithCachedSizesToArray(to); });
}

Result<void> parse(const Buffer& bytes, google::protobuf::MessageLite& message) {
  if (message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return {};
  return fail(Code::kInvalid, "{} bytes are not a {}", bytes.size(), message.GetTypeName());
}

}  // namespace dogfs::rpc
