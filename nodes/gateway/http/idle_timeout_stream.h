#pragma once
// IdleTimeoutStream: a view of a Stream for one outgoing HTTP exchange, which closes the stream
// when no byte has moved for a time. A transfer that moves may take as long as it needs. Asio and
// Beast read and write it as they do a Stream, one operation at a time. Destroyed before its
// stream.

#include <optional>
#include <utility>

#include "core/env/deadline.h"
#include "core/env/network.h"

namespace dogfs::nodes {

// `limit` begins when the name server has answered. Errors: kUnavailable, kDeadline.
Task<Result<Stream>> connect_patiently(Env& env, Address address, Duration limit);

class IdleTimeoutStream {
 public:
  using executor_type = Stream::executor_type;

  IdleTimeoutStream(Env& env, Stream& stream, Duration silence)
      : env_(env), stream_(stream), silence_(silence) {}

  // Whether the idle timeout has closed the stream.
  bool expired() const { return limit_ && limit_->expired(); }

  executor_type get_executor() const noexcept { return stream_.get_executor(); }
  template <class Buffers, class Token>
  auto async_read_some(const Buffers& buffers, Token&& token) {
    renew();
    return stream_.async_read_some(buffers, std::forward<Token>(token));
  }
  template <class Buffers, class Token>
  auto async_write_some(const Buffers& buffers, Token&& token) {
    renew();
    return stream_.async_write_some(buffers, std::forward<Token>(token));
  }

 private:
  void renew();

  Env& env_;
  Stream& stream_;
  const Duration silence_;
  std::optional<Deadline> limit_;
};

}  // namespace dogfs::nodes
