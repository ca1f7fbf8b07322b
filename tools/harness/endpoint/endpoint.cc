#include "tools/harness/endpoint/endpoint.h"

#include <algorithm>
#include <utility>

#include "core/base/checksum.h"
#include "core/env/nursery.h"

namespace dogfs::sim {
namespace {

// The simulation advances in slices of this length, between which new requests are admitted.
constexpr Duration kPumpSlice = 2ms;
constexpr uint32_t kStepGrowth = 8;
constexpr uint32_t kStepFactorMax = 64;
constexpr Duration kSlowReply = 1s;
constexpr int kFirstClientError = 400;
constexpr int kFirstServerError = 500;

// Leaves out the query string, which may hold a signature.
std::string request_in_words(const Exchange& exchange) {
  constexpr size_t kTargetShownMax = 200;
  return fmt::format(
      "{} {}", exchange.method,
      exchange.target.substr(0, std::min(exchange.target.find('?'), kTargetShownMax)));
}

std::optional<Error> error_of(const Exchange& exchange) {
  if (exchange.status == 0)
    return Error{exchange.changes() ? Code::kUnknown : Code::kUnavailable, "no reply"};
  if (exchange.status < kFirstClientError) return std::nullopt;
  return Error{exchange.status < kFirstServerError ? Code::kPrecondition : Code::kUnavailable,
               fmt::format("status {}", exchange.status)};
}

}  // namespace

Endpoint::Endpoint(std::shared_ptr<Stage> stage, EndpointOptions options)
    : stage_(std::move(stage)), options_(std::move(options)), random_(0) {
  server_.emplace(options_.port, [this](const auto& exchange) { pass(exchange); });
  try {
    const std::scoped_lock held(stage_->turns);
    host_ = &stage_->add_program_host();
    gateway_ = stage_->gateway();
    random_ = host_->random("lost replies");
    stage_->programs.add(*host_, {});
  } catch (const Failure&) {
    stop_passing();
    throw;
  }
  const trust::ClientCredentials root = Keyring::root();
  access_ = {.name = host_->name(),
             .url = fmt::format("http://127.0.0.1:{}", server_->port()),
             .access_key = root.access_key,
             .secret_key = root.secret};
  pump_ = std::thread([this] { pump(); });
}

Endpoint::~Endpoint() {
  stop_passing();
  pump_.join();
  server_.reset();
  const std::scoped_lock held(stage_->turns);
  stage_->programs.remove(*host_);
}

void Endpoint::stop_passing() {
  const std::scoped_lock lock(mutex_);
  stopping_ = true;
  changed_.notify_all();
}

EndpointTotals Endpoint::totals() {
  const std::scoped_lock held(stage_->turns);
  totals_.hash = digest_.value();
  return totals_;
}

// Hands the request to the simulation, and waits for the reply. The simulation gets its own object,
// which it may still use after the endpoint stops.
void Endpoint::pass(const std::shared_ptr<Exchange>& exchange) {
  const auto simulated = std::make_shared<Exchange>(std::exchange(*exchange, {}));
  std::unique_lock lock(mutex_);
  arrived_.push_back(simulated);
  changed_.notify_all();
  changed_.wait(lock, [&] { return stopping_ || std::ranges::count(answered_, simulated) > 0; });
  if (std::erase(answered_, simulated) > 0) *exchange = std::move(*simulated);
}

void Endpoint::pump() {
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return stopping_ || !arrived_.empty() || !under_way_.empty(); });
    if (stopping_) return;
    const auto arrived = std::exchange(arrived_, {});
    lock.unlock();
    std::vector<std::shared_ptr<Exchange>> ended;
    RealClock::time_point due;
    {
      const std::scoped_lock held(stage_->turns);
      for (const auto& exchange : arrived) {
        const bool heals =
            options_.heal && exchange->method == "POST" && exchange->target == "/-/sim/heal";
        heals ? heal(*ended.emplace_back(exchange)) : admit({.exchange = exchange});
      }
      advance(ended);
      due = real_origin_ + stage_->world.now().time_since_epoch();
    }
    lock.lock();
    if (options_.real_time) changed_.wait_until(lock, due, [this] { return stopping_; });
    if (ended.empty()) continue;
    answered_.insert(answered_.end(), ended.begin(), ended.end());
    changed_.notify_all();
  }
}

void Endpoint::heal(Exchange& exchange) {
  std::string_view status = "200 OK";
  std::string body = "The faults have ended.\n";
  healed_ = true;
  try {
    options_.heal();
  } catch (const Failure& failure) {
    status = "503 Service Unavailable";
    body = fmt::format("{}\n", failure.what());
  }
  exchange.reply = fmt::format(
      "HTTP/1.1 {}\r\ncontent-type: text/plain\r\nconnection: close\r\ncontent-length: "
      "{}\r\n\r\n{}",
      status, body.size(), body);
  real_origin_ = RealClock::now() - stage_->world.now().time_since_epoch();
}

void Endpoint::admit(PendingExchange passage) {
  World& world = stage_->world;
  const bool announced = stage_->take_announcement(*host_);
  if (under_way_.empty()) {
    world.run_for(options_.step * (announced ? step_factor_ - 1 : step_factor_));
    real_origin_ = RealClock::now() - world.now().time_since_epoch();
  }
  if (const Duration pause = announced ? 0s : stage_->programs.begin_call(*host_); pause > 0s)
    world.run_for(pause + 1us);
  const bool dead = stage_->programs.is_dead(*host_);
  passage.began = world.now();
  set_clocks(*passage.exchange);
  if (options_.on_request) options_.on_request(passage.exchange->method);
  if (!dead && passage.exchange->changes()) {
    passage.loss = stage_->programs.begin_change(*host_);
    if (!healed_ && passage.loss == Loss::kNone &&
        random_.chance(options_.lost_replies_percent, 100))
      passage.loss = Loss::kReply;
  }
  if (dead || passage.loss == Loss::kRequest) {
    passage.exchange->ended = true;
  } else {
    Env& env = host_->process()->env();
    start_root(env, ask_gateway(env, gateway_, passage.exchange), {});
  }
  under_way_.push_back(std::move(passage));
}

// Updates the wall clocks before a request. Timers use the monotonic clock, so real pauses of the
// program do not change the run.
void Endpoint::set_clocks(const Exchange& exchange) {
  World& world = stage_->world;
  const int64_t elapsed = world.now().time_since_epoch().count();
  if (options_.follows_machine_date)
    world.skip_wall_start(
        {std::max(world.wall_start().nanoseconds, machine_time().nanoseconds - elapsed)});
  stage_->program_clock.observe(exchange, {world.wall_start().nanoseconds + elapsed});
}

void Endpoint::advance(std::vector<std::shared_ptr<Exchange>>& ended) {
  World& world = stage_->world;
  const auto has_ended = [](const PendingExchange& passage) { return passage.exchange->ended; };
  const Instant until = world.now() + kPumpSlice;
  while (!under_way_.empty() && world.now() < until && std::ranges::none_of(under_way_, has_ended))
    world.step();
  for (PendingExchange& passage : under_way_) {
    if (!has_ended(passage)) continue;
    conclude(passage);
    ended.push_back(passage.exchange);
  }
  std::erase_if(under_way_, has_ended);
}

void Endpoint::conclude(PendingExchange& passage) {
  Exchange& exchange = *passage.exchange;
  const Instant now = stage_->world.now();
  std::string words = request_in_words(exchange);
  if (passage.loss == Loss::kReply && exchange.status == 0) passage.loss = Loss::kNone;
  words += describe_loss(passage.loss);
  if (passage.loss == Loss::kReply) {
    ++totals_.lost_replies;
    exchange = {.method = exchange.method, .ended = true};
  } else if (exchange.status == 0) {
    ++totals_.broken;
  }
  ++totals_.requests;
  totals_.server_errors += exchange.status >= kFirstServerError ? 1 : 0;
  totals_.slow += now - passage.began >= kSlowReply ? 1 : 0;
  digest_.add(crc32c(as_bytes(exchange.method)));
  digest_.add(static_cast<uint64_t>(exchange.status));
  for (const Instant time : {passage.began, now})
    digest_.add(static_cast<uint64_t>(time.time_since_epoch().count()));

  const bool failed = exchange.status == 0 || exchange.status >= kFirstServerError;
  step_factor_ = failed ? std::min(step_factor_ * kStepGrowth, kStepFactorMax) : 1;
  const auto error = error_of(exchange);
  FinishedRequest finished{.method = exchange.method,
                           .began = passage.began,
                           .reply_lost = passage.loss == Loss::kReply};
  if (failed) finished.failure = fmt::format("{}: {}", words, error->message);
  if (options_.on_finished) options_.on_finished(finished);
  stage_->record_call(*host_, passage.began, std::move(words), error ? &*error : nullptr,
                      passage.loss);
}

}  // namespace dogfs::sim
