#include "tools/harness/host_worker.h"

#include <mutex>
#include <utility>

namespace dogfs::sim {

HostWorker::HostWorker(std::shared_ptr<Stage> stage)
    : Worker(stage->cluster.client_options()), stage_(std::move(stage)) {
  const std::scoped_lock held(stage_->turns);
  host_ = &stage_->add_program_host();
  stage_->programs.add(*host_, {.main = [this](Env& env) { return serve_in(env); },
                                .ended = [this] { leave_env(); }});
}

HostWorker::~HostWorker() { shut_down(); }

std::shared_ptr<dogfs::Call> HostWorker::begin(Request request) {
  const std::scoped_lock held(stage_->turns);
  if (!*serves_) throw Failure(Code::kClosed, "the client is closed; add another");
  stage_->before_call(*host_);
  const Loss loss = request.changes ? stage_->programs.begin_change(*host_) : Loss::kNone;
  Request watched = request;
  watched.perform = [this, request, loss](Worker&) { return perform_with_loss(request, loss); };
  return Worker::begin(std::move(watched));
}

bool HostWorker::await(dogfs::Call& call, dogfs::Call::Patience) {
  const std::scoped_lock held(stage_->turns);
  stage_->turns.await([&call] { return call.wait(0ms); });
  return true;
}

void HostWorker::shut_down() {
  const std::scoped_lock held(stage_->turns);
  if (std::exchange(*serves_, false)) stage_->programs.remove(*host_);
}

void HostWorker::check_program_lives() {
  const std::scoped_lock held(stage_->turns);
  if (*serves_ && stage_->programs.is_dead(*host_)) stage_->before_call(*host_);
}

// Takes the simulation's lock if needed, because a file's destructor calls this without it.
void HostWorker::post(std::function<void()> action) {
  std::unique_lock held(stage_->turns, std::defer_lock);
  if (!stage_->turns.is_held_by_this_thread()) held.lock();
  stage_->world.after(0s, [serves = serves_, action = std::move(action)] {
    if (*serves) action();
  });
}

// Performs a request whose message or reply may be dropped. A loss is reported only after the
// operation timeout, since a real client would retry until then.
Task<Result<Reply>> HostWorker::perform_with_loss(Request request, Loss loss) {
  const Instant began = stage_->world.now();
  const Instant given_up = env().now() + options().operation_limit;
  Result<Reply> outcome;
  if (loss != Loss::kRequest) outcome = co_await request.perform(*this);
  if (loss != Loss::kNone) {
    co_await env().sleep_until(given_up);
    outcome = fail(Code::kUnknown,
                   "no reply came within {} ms, so the change may or may not have been made; look "
                   "before you repeat it",
                   to_ms(options().operation_limit));
  }
  stage_->record_call(*host_, began,
                      fmt::format("{} {}{}", request.verb, request.path, describe_loss(loss)),
                      outcome ? nullptr : &outcome.error(), loss);
  co_return outcome;
}

}  // namespace dogfs::sim
