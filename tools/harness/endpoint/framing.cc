#include "tools/harness/endpoint/framing.h"

#include <boost/beast/core/string.hpp>
#include <boost/beast/http/basic_parser.hpp>

namespace dogfs::sim {

class Framing::Parser {
 public:
  virtual ~Parser() = default;
  // Parses `bytes`, and adds the number of consumed bytes to `taken`.
  virtual State take(std::string_view bytes, size_t& taken) = 0;
};

namespace {

namespace beast = boost::beast;

template <bool kRequest>
class BeastFraming final : public Framing::Parser, beast::http::basic_parser<kRequest> {
 public:
  BeastFraming(Framing::Head& head, bool without_body) : head_(head) {
    constexpr uint32_t kHeadBytesMax = 64 << 10;  // above the gateway's limit
    this->header_limit(kHeadBytesMax);
    this->body_limit(UINT64_MAX);
    this->eager(true);
    this->skip(without_body);
  }

  Framing::State take(std::string_view bytes, size_t& taken) override {
    while (!this->is_done() && !bytes.empty()) {
      Failure failure;
      const size_t count =
          this->put(boost::asio::const_buffer(bytes.data(), bytes.size()), failure);
      taken += count;
      bytes.remove_prefix(count);
      if (failure && failure != beast::http::error::need_more) return Framing::State::kMalformed;
      if (count == 0) break;
    }
    if (head_.complete) head_.length = this->content_length().value_or(0);
    if (!this->is_done()) return Framing::State::kIncomplete;
    head_.keeps_alive = this->keep_alive();
    return Framing::State::kComplete;
  }

 private:
  using Text = beast::string_view;
  using Failure = beast::error_code;

  void on_request_impl(beast::http::verb, Text method, Text target, int, Failure&) override {
    head_.method = std::string(method);
    head_.target = std::string(target);
  }
  void on_response_impl(int status, Text, int, Failure&) override { head_.status = status; }
  void on_field_impl(beast::http::field field, Text name, Text value, Failure&) override {
    if (beast::iequals(name, "x-amz-date") ||
        (field == beast::http::field::date && head_.date.empty()))
      head_.date = std::string(value);
    if (field == beast::http::field::expect)
      head_.expects_continue = beast::iequals(value, "100-continue");
  }
  void on_header_impl(Failure&) override { head_.complete = true; }
  void on_body_init_impl(const boost::optional<uint64_t>&, Failure&) override {}
  size_t on_body_impl(Text body, Failure&) override { return body.size(); }
  void on_chunk_header_impl(uint64_t, Text, Failure&) override {}
  size_t on_chunk_body_impl(uint64_t, Text body, Failure&) override { return body.size(); }
  void on_finish_impl(Failure&) override {}

  Framing::Head& head_;
};

std::unique_ptr<Framing::Parser> parser_of(Framing::MessageKind of, Framing::Head& head) {
  if (of == Framing::MessageKind::kRequest)
    return std::make_unique<BeastFraming<true>>(head, false);
  return std::make_unique<BeastFraming<false>>(head, of == Framing::MessageKind::kReplyToHead);
}

}  // namespace

Framing::Framing(MessageKind of) : parser_(parser_of(of, head_)) {}

Framing::~Framing() = default;

Framing::State Framing::scan(std::string_view received) {
  return parser_->take(received.substr(size_), size_);
}

}  // namespace dogfs::sim
