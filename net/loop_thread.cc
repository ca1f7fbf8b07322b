#include "net/loop_thread.h"

#include <exception>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include "core/env/nursery.h"

namespace dogfs::net {

Result<std::unique_ptr<LoopThread>> LoopThread::start(const Loop::Options& loop,
                                                      ProcessOptions process, Main main) {
  try {
    std::unique_ptr<LoopThread> made(new LoopThread(loop));
    TRY(own, Process::make(made->loop_, std::move(process)));
    made->process_ = std::move(own);
    made->stop_ = std::make_unique<Event>(made->process_->env());
    made->thread_ = std::thread(&LoopThread::run, made.get(), std::move(main));
    return made;
  } catch (const std::exception& error) {
    return fail(Code::kUnavailable, "cannot start another thread: {}", error.what());
  }
}

LoopThread::~LoopThread() {
  if (!thread_.joinable()) return;
  asio::post(loop_.io(), [this] { stop_->set(); });
  thread_.join();
}

void LoopThread::run(Main main) {
  Env& env = process_->env();
  const auto until_stopped = [&](Nursery& children) {
    children.spawn(main(env));
    return stop_->wait();
  };
  process_->start(nursery(env, until_stopped), [this] { loop_.stop(); });
  loop_.run();
  process_->kill();
}

}  // namespace dogfs::net
