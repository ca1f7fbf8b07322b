#pragma once
// RequestCodec: decodes one HTTP/1.1 request with Boost.Beast's parser. Beast's own message type
// keeps any number of fields and mixes trailers into them; this class bounds the header lines and
// drops trailers. Owned by a connection.

#include <span>
#include <string>

#include <boost/beast/http/basic_parser.hpp>

#include "core/http/request_head.h"

namespace dogfs::nodes {

class RequestCodec final : public boost::beast::http::basic_parser<true> {
 public:
  // Parsing fails with header_limit beyond `head_bytes_max`, or beyond http::kHeadersMax lines.
  explicit RequestCodec(size_t head_bytes_max);

  size_t header_count() const { return header_count_; }

  // The request line and headers, filled in once they are complete.
  http::RawHead head;
  // Decoded chunks are written to the front of this span, which shrinks.
  std::span<uint8_t> room;

 private:
  using Text = boost::beast::string_view;
  using Failure = boost::beast::error_code;

  void on_request_impl(boost::beast::http::verb verb, Text method, Text target, int version,
                       Failure& failure) override;
  void on_field_impl(boost::beast::http::field field, Text name, Text value,
                     Failure& failure) override;
  void on_header_impl(Failure& failure) override;
  size_t on_chunk_body_impl(uint64_t remaining, Text body, Failure& failure) override;

  // Unused: the connection reads a body of known length directly, without the parser.
  size_t on_body_impl(Text, Failure&) override { return 0; }
  void on_response_impl(int, Text, int, Failure&) override {}
  void on_body_init_impl(const boost::optional<uint64_t>&, Failure&) override {}
  void on_chunk_header_impl(uint64_t, Text, Failure&) override {}
  void on_finish_impl(Failure&) override {}

  const size_t head_bytes_max_;
  // "name:value\n" for each line, so that an unfinished head costs no more than its bytes.
  std::string lines_;
  size_t header_count_ = 0;
  bool head_ended_ = false;
};

}  // namespace dogfs::nodes
