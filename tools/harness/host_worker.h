#pragma once
// HostWorker: the Worker of a client on a simulated machine. The thread that awaits a call drives
// the simulation. Shared by a client and its open files. Any thread may call it; it takes the
// simulation's lock itself.

#include <memory>
#include <string>

#include "tools/client/client_worker.h"
#include "tools/harness/stage.h"

namespace dogfs::sim {

class HostWorker final : public BlockingClient::Worker {
 public:
  explicit HostWorker(std::shared_ptr<Stage> stage);
  ~HostWorker() override;
  HostWorker(const HostWorker&) = delete;
  HostWorker& operator=(const HostWorker&) = delete;

  const std::string& name() const { return host_->name(); }

  std::shared_ptr<dogfs::Call> begin(Request request) override;
  // Ignores `patience` and runs until the call ends, since simulated time passes quickly.
  bool await(dogfs::Call& call, dogfs::Call::Patience patience) override;
  void shut_down() override;
  void check_program_lives() override;

 private:
  void post(std::function<void()> action) override;
  Task<Result<Reply>> perform_with_loss(Request request, Loss loss);

  const std::shared_ptr<Stage> stage_;
  Host* host_ = nullptr;
  std::shared_ptr<bool> serves_ = std::make_shared<bool>(true);  // if false, skip queued actions
};

}  // namespace dogfs::sim
