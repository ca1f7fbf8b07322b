#include "tools/client/thread_worker.h"

#include <algorithm>
#include <thread>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include "core/base/saved_text.h"
#include "net/limits/cores.h"
#include "net/loop.h"
#include "net/process.h"
#include "tools/client/forks.h"
#include "tools/client/profile_members.h"

namespace dogfs {
namespace {

// One thread per core, plus one for a program's stream that blocks. A program may have a client in
// each of many processes, so a large machine does not get a thread for each core.
size_t compute_threads_of_client() { return std::min(net::usable_cores(), 16U) + 1; }

class ThreadWorker final : public BlockingClient::Worker {
 public:
  explicit ThreadWorker(nodes::ClientOptions options)
      : Worker(std::move(options)),
        loop_({.disk_threads = 1, .compute_threads = compute_threads_}) {}
  ~ThreadWorker() override { shut_down(); }
  ThreadWorker(const ThreadWorker&) = delete;
  ThreadWorker& operator=(const ThreadWorker&) = delete;

  Result<void> start(std::shared_ptr<trust::Trust> trust, std::map<Address, Address> moved) {
    net::ProcessOptions options;
    options.name = "client";
    options.log.level = LogLevel::kError;
    options.moved = std::move(moved);
    TRY(process, net::Process::make(loop_, std::move(options)));
    process_ = std::move(process);
    process_->env().set_trust(std::move(trust));
    process_->start(serve_in(process_->env()));
    thread_ = std::thread([this] { loop_.run(); });
    rests_.emplace(loop_, compute_threads_);
    return {};
  }

  std::shared_ptr<Call> begin(Request request) override {
    if (is_inherited())
      throw Failure(Code::kClosed, "this client was made before fork(); make another in the child");
    return Worker::begin(std::move(request));
  }

  void shut_down() override {
    if (is_inherited()) return;
    const std::scoped_lock lock(ending_);
    if (!process_) return;
    rests_.reset();
    if (thread_.joinable()) {
      post([this] { loop_.stop(); });
      thread_.join();
    }
    process_->kill();
    leave_env();
    process_.reset();
  }

  bool is_inherited() const override { return generation_ != fork_generation(); }

 private:
  void post(std::function<void()> action) override { asio::post(loop_.io(), std::move(action)); }

  const uint64_t generation_ = fork_generation();
  const size_t compute_threads_ = compute_threads_of_client();
  net::Loop loop_;
  std::mutex ending_;
  std::unique_ptr<net::Process> process_;
  std::thread thread_;
  std::optional<ForkPauseHook> rests_;
};

}  // namespace

Result<std::shared_ptr<BlockingClient::Worker>> start_worker(ClientSetup setup) {
  TRY(trust, trust_of(setup.profile));
  // A local cluster (its id is set) needs no saved servers: its directory lists them.
  if (!setup.options.cluster)
    setup.options.saved = members_of_profile(setup.profile, setup.options.metadata);
  std::shared_ptr<ThreadWorker> worker(new ThreadWorker(std::move(setup.options)),
                                       [](const ThreadWorker* ended) {
                                         if (!ended->is_inherited()) delete ended;
                                       });
  TRY_VOID(worker->start(std::move(trust), std::move(setup.moved)));
  return worker;
}

Result<std::vector<Address>> parse_servers(std::string_view text) {
  std::vector<Address> servers;
  while (true) {
    const size_t comma = text.find(',');
    TRY(server, Address::parse(without_padding(text.substr(0, comma))));
    servers.push_back(std::move(server));
    if (comma == std::string_view::npos) return servers;
    text.remove_prefix(comma + 1);
  }
}

}  // namespace dogfs
