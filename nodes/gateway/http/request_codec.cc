#include "nodes/gateway/http/request_codec.h"

#include <algorithm>

#include <boost/beast/http/error.hpp>

namespace dogfs::nodes {

RequestCodec::RequestCodec(size_t head_bytes_max) : head_bytes_max_(head_bytes_max) {
  header_limit(static_cast<uint32_t>(head_bytes_max));
  body_limit(boost::none);
}

void RequestCodec::on_request_impl(boost::beast::http::verb, Text method, Text target, int version,
                                   Failure&) {
  head = {.method = method, .target = target, .http_1_0 = version == 10};
}

// Enforces the limit on header bytes here, since Beast applies its own only to a single read.
void RequestCodec::on_field_impl(boost::beast::http::field, Text name, Text value,
                                 Failure& failure) {
  if (head_ended_) return;
  lines_.append(name).append(1, ':').append(value).append(1, '\n');
  if (++header_count_ > http::kHeadersMax || head.target.size() + lines_.size() > head_bytes_max_)
    failure = boost::beast::http::error::header_limit;
}

void RequestCodec::on_header_impl(Failure&) {
  head_ended_ = true;
  const std::string lines = std::move(lines_);
  for (std::string_view rest = lines; !rest.empty();) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    const size_t colon = line.find(':');
    head.lines.add(line.substr(0, colon), line.substr(colon + 1));
    rest.remove_prefix(line.size() + 1);
  }
}

size_t RequestCodec::on_chunk_body_impl(uint64_t, Text body, Failure& failure) {
  const size_t size = std::min(body.size(), room.size());
  std::copy_n(body.data(), size, room.data());
  room = room.subspan(size);
  if (size < body.size()) failure = boost::beast::http::error::need_buffer;
  return size;
}

}  // namespace dogfs::nodes
