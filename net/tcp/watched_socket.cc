#include "net/tcp/watched_socket.h"

#include <memory>

#include <boost/asio/detail/reactor.hpp>
#include <boost/asio/detail/reactor_op.hpp>

namespace dogfs::net {
namespace {

using Reactor = boost::asio::detail::reactor;

// A reactor operation that never completes, so it sees every event. It is freed with the socket.
class EndlessWait final : public boost::asio::detail::reactor_op {
 public:
  explicit EndlessWait(std::move_only_function<void()> ready)
      : reactor_op({}, &EndlessWait::tell, &EndlessWait::end), ready_(std::move(ready)) {}

 private:
  static status tell(reactor_op* self) {
    static_cast<EndlessWait*>(self)->ready_();
    return not_done;
  }
  static void end(void* /*owner*/, boost::asio::detail::operation* self,
                  const boost::system::error_code& /*error*/, size_t /*bytes*/) {
    std::default_delete<EndlessWait>()(static_cast<EndlessWait*>(self));
  }

  std::move_only_function<void()> ready_;
};

}  // namespace

void WatchedSocket::watch(wait_type kind, std::move_only_function<void()> ready) {
  const int queue = kind == wait_read    ? Reactor::read_op
                    : kind == wait_write ? Reactor::write_op
                                         : Reactor::except_op;
  boost::asio::use_service<Reactor>(impl_.get_service().context())
      .start_op(queue, native_handle(), impl_.get_implementation().reactor_data_,
                std::make_unique<EndlessWait>(std::move(ready)).release(),
                /*is_continuation=*/false, /*allow_speculative=*/false);
}

}  // namespace dogfs::net
