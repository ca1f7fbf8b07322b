#include "tools/client/client_worker.h"

#include "nodes/client/appender.h"

namespace dogfs {
namespace {

// Files that are appended to stay open, up to so many.
constexpr size_t kAppendersMax = 256;

}  // namespace

Task<Result<uint64_t>> BlockingClient::Worker::append(std::string path, Buffer record) {
  const auto open = appenders_.find(path);
  if (open != appenders_.end()) {
    const auto appender = open->second;
    auto offset = co_await appender->append(record);
    if (offset || !offset.error().is(Code::kNotFound)) co_return offset;
    appenders_.erase(path);  // the path may name another file by now
  }
  CO_TRY(made, co_await client_->open_append(path, {}));
  const std::shared_ptr<nodes::Appender> appender = std::move(made);
  if (appenders_.size() >= kAppendersMax) appenders_.clear();
  appenders_[path] = appender;
  co_return co_await appender->append(record);
}

void BlockingClient::Worker::enter(Call call) {
  {
    const std::scoped_lock lock(mutex_);
    calls_.push_back(std::move(call));
  }
  post([this] { wake_->set(); });
}

std::vector<BlockingClient::Worker::Call> BlockingClient::Worker::take_calls() {
  const std::scoped_lock lock(mutex_);
  return std::exchange(calls_, {});
}

Task<> BlockingClient::Worker::serve_in(Env& env) {
  env_ = &env;
  wake_.emplace(env);
  return serve();
}

void BlockingClient::Worker::leave_env() {
  appenders_.clear();
  client_.reset();
  wake_.reset();
}

Task<> BlockingClient::Worker::serve() {
  client_.emplace(env(), options_);
  co_await nursery(env(), [this](Nursery& children) { return begin_calls(children); });
  appenders_.clear();
  client_.reset();
}

Task<> BlockingClient::Worker::begin_calls(Nursery& children) {
  children.spawn(client_->run());
  while (true) {
    co_await wake_->wait();
    wake_->reset();
    for (Call& call : take_calls()) {
      if (!call) co_return;
      children.spawn(call());
    }
  }
}

}  // namespace dogfs
