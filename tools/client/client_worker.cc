#include "tools/client/client_worker.h"

#include "core/base/outcome.h"
#include "nodes/client/appender.h"
#include "nodes/client/open_file.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "tools/client/upload.h"

namespace dogfs {
namespace {

// The most files that are kept open for appends.
constexpr size_t kAppendersMax = 256;

template <class T>
Result<std::shared_ptr<T>> find_handle(const std::map<uint64_t, std::shared_ptr<T>>& kept,
                                       uint64_t handle, std::string_view purpose) {
  if (const auto found = kept.find(handle); found != kept.end()) return found->second;
  return fail(Code::kClosed, "the file is not open for {}; open it again", purpose);
}

}  // namespace

// Ends its call when it is destroyed, whether the call was performed, cancelled or never begun.
class BlockingClient::Worker::CallEndGuard {
 public:
  explicit CallEndGuard(std::shared_ptr<Call> ended) : call(std::move(ended)) {}
  CallEndGuard(CallEndGuard&&) = default;
  ~CallEndGuard() {
    if (!call) return;
    call->performer = nullptr;
    if (!call->outcome && call->request.changes)
      call->outcome = fail(Code::kUnknown,
                           "the client was closed during this change, which may have been made");
    if (!call->outcome) call->outcome = fail(Code::kClosed, "the client was closed");
    call->end();
  }

  std::shared_ptr<Call> call;
};

std::shared_ptr<Call> BlockingClient::Worker::begin(Request request) {
  auto call = std::make_shared<Call>(std::move(request));
  if (!enter(
          [this, ends = CallEndGuard(call)]() mutable { children_->spawn(run(std::move(ends))); }))
    throw Failure(Code::kClosed, "the client is closed; connect again");
  return call;
}

void BlockingClient::Worker::cancel(const std::shared_ptr<Call>& call) {
  if (call->wait(0ms)) return;
  enter([call] {
    call->cancelled = true;
    if (call->performer != nullptr) call->performer->stop();
  });
  await(*call, std::nullopt);
}

Reply BlockingClient::Worker::call(Request request) {
  const auto begun = begin(std::move(request));
  await(*begun, std::nullopt);
  if (!*begun->outcome) check_program_lives();
  return value_or_throw(*std::move(begun->outcome));
}

void BlockingClient::Worker::release(uint64_t handle) {
  if (is_inherited()) return;
  enter([this, handle] {
    files_.erase(handle);
    if (const auto kept = uploads_.extract(handle)) kept.mapped()->abandon();
  });
}

Task<Result<nodes::Client*>> BlockingClient::Worker::reader(std::string path,
                                                            std::string snapshot) {
  if (snapshot.empty()) co_return &*client_;
  CO_TRY(found, co_await nodes::find_tree_snapshot(*client_, std::move(path), std::move(snapshot)));
  co_return &views_->at(found.number);
}

Task<Result<uint64_t>> BlockingClient::Worker::append(std::string path, Buffer record) {
  const auto open = appenders_.find(path);
  if (open != appenders_.end()) {
    const auto appender = open->second;
    // Check the path first: a cached appender keeps working for a while after its file was
    // replaced, moved or removed.
    const auto named = co_await client_->attributes(path);
    if (!named && is_transient(named.error())) co_return fail(named.error());
    if (named && named->id == appender->file().file) {
      auto offset = co_await appender->append(record);
      if (offset || !offset.error().is(Code::kNotFound)) co_return offset;
    }
    appenders_.erase(path);
  }
  CO_TRY(made, co_await client_->open_append(path, {}));
  const std::shared_ptr<nodes::Appender> appender = std::move(made);
  if (appenders_.size() >= kAppendersMax) appenders_.clear();
  appenders_[path] = appender;
  co_return co_await appender->append(record);
}

uint64_t BlockingClient::Worker::keep(std::shared_ptr<nodes::OpenFile> file) {
  files_[++last_handle_] = std::move(file);
  return last_handle_;
}

uint64_t BlockingClient::Worker::keep(const std::shared_ptr<Upload>& upload) {
  children_->spawn(Upload::run(upload, *client_));
  uploads_[++last_handle_] = upload;
  return last_handle_;
}

Result<std::shared_ptr<nodes::OpenFile>> BlockingClient::Worker::file(uint64_t handle) const {
  return find_handle(files_, handle, "reading");
}

Result<std::shared_ptr<Upload>> BlockingClient::Worker::upload(uint64_t handle) const {
  return find_handle(uploads_, handle, "writing");
}

bool BlockingClient::Worker::enter(Action action) {
  {
    const std::scoped_lock lock(mutex_);
    if (!serving_) return false;
    actions_.push_back(std::move(action));
    if (actions_.size() > 1) return true;
  }
  post([this] {
    if (wake_) wake_->set();
  });
  return true;
}

std::vector<BlockingClient::Worker::Action> BlockingClient::Worker::take_actions() {
  const std::scoped_lock lock(mutex_);
  return std::exchange(actions_, {});
}

Task<> BlockingClient::Worker::serve_in(Env& env) {
  env_ = &env;
  wake_.emplace(env);
  const std::scoped_lock lock(mutex_);
  serving_ = true;
  return serve();
}

void BlockingClient::Worker::leave_env() {
  {
    const std::scoped_lock lock(mutex_);
    serving_ = false;
  }
  take_actions();
  files_.clear();
  uploads_.clear();
  appenders_.clear();
  views_.reset();
  client_.reset();
  wake_.reset();
}

Task<> BlockingClient::Worker::serve() {
  client_.emplace(env(), options_);
  views_.emplace(*client_, "client library");
  co_await nursery(env(), [this](Nursery& children) { return run_actions(children); });
}

Task<> BlockingClient::Worker::run_actions(Nursery& children) {
  children_ = &children;
  children.spawn(client_->run());
  while (true) {
    co_await wake_->wait();
    wake_->reset();
    for (Action& action : take_actions()) action();
  }
}

// Runs the call in its own task group (nursery), so that it can be cancelled individually.
Task<> BlockingClient::Worker::run(CallEndGuard ends) {
  if (ends.call->cancelled) co_return;
  co_await nursery(env(), [&](Nursery& performer) {
    ends.call->performer = &performer;
    performer.spawn(perform(ends.call));
    return performer.join();
  });
  ends.call->performer = nullptr;
}

Task<> BlockingClient::Worker::perform(std::shared_ptr<Call> call) {
  call->outcome = co_await call->request.perform(*this);
}

}  // namespace dogfs
