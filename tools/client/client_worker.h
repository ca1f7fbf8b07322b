#pragma once
// BlockingClient::Worker: a client in an event loop, and the calls that threads begin from outside.
// It serves BlockingClient and the C interface. A subclass supplies the loop: a thread in the real
// world (thread_worker.h), or the simulator (tools/harness).
//
// The worker owns the open files and uploads, and callers hold only their handles. So a client can
// end at any moment: its calls then fail, and no object of a caller points into its loop.

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "core/env/nursery.h"
#include "nodes/client/client.h"
#include "nodes/client/snapshots/snapshot_views.h"
#include "tools/client/call.h"
#include "tools/client/dogfs/blocking_client.h"

namespace dogfs {

class Upload;

template <class T>
T value_or_throw(Result<T> result) {
  if (!result) throw Failure(result.error().code, result.error().message, result.error().reason);
  if constexpr (!std::is_void_v<T>) return *std::move(result);
}

class BlockingClient::Worker {
 public:
  explicit Worker(nodes::ClientOptions options) : options_(std::move(options)) {}
  virtual ~Worker() = default;
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  // The methods below may be called from any thread except the event loop's.

  // Throws a Failure if the client takes no more calls.
  virtual std::shared_ptr<Call> begin(Request request);
  // Waits up to `patience`, and returns whether the call has ended.
  virtual bool await(Call& call, Call::Patience patience) { return call.wait(patience); }
  // Returns when the call has ended. A change that is cut short has an unknown outcome.
  void cancel(const std::shared_ptr<Call>& call);
  // Begins and awaits a call. Returns its reply, or throws its error.
  Reply call(Request request);
  // Closes an open file or abandons an upload, and does not wait for that.
  void release(uint64_t handle);
  // Ends the calls in flight, and refuses later calls.
  virtual void shut_down() = 0;
  // Whether this process is a fork whose parent runs the loop. The worker must then not be used.
  virtual bool is_inherited() const { return false; }
  // After a call has failed: throws Killed if a simulated fault has killed the program meanwhile.
  virtual void check_program_lives() {}

  // The methods below may be called only on the event loop.

  Env& env() { return *env_; }
  nodes::Client& client() { return *client_; }
  // A client that reads the named tree snapshot containing `path`, or the live tree without a name.
  Task<Result<nodes::Client*>> reader(std::string path, std::string snapshot);
  // Keeps the snapshot of a reader() held while the result lives.
  std::shared_ptr<void> use(const nodes::Client& reader) { return views_->use(reader.snapshot()); }
  const nodes::ClientOptions& options() const { return options_; }
  Task<Result<uint64_t>> append(std::string path, Buffer record);
  // Both overloads return a new handle. The upload overload also starts the upload.
  uint64_t keep(std::shared_ptr<nodes::OpenFile> file);
  uint64_t keep(const std::shared_ptr<Upload>& upload);
  // kClosed: the handle was released, or belongs to an earlier run of the client.
  Result<std::shared_ptr<nodes::OpenFile>> file(uint64_t handle) const;
  Result<std::shared_ptr<Upload>> upload(uint64_t handle) const;

 protected:
  // The root task of the loop.
  Task<> serve_in(Env& env);
  // Call it after the root task is destroyed, and before its Env is.
  void leave_env();
  // From any thread: has the loop run the action.
  virtual void post(std::function<void()> action) = 0;

 private:
  class CallEndGuard;
  using Action = std::move_only_function<void()>;

  // Queues an action for the loop. Returns false if the client accepts no more calls.
  bool enter(Action action);
  std::vector<Action> take_actions();
  Task<> serve();
  Task<> run_actions(Nursery& children);
  Task<> run(CallEndGuard ends);
  Task<> perform(std::shared_ptr<Call> call);

  const nodes::ClientOptions options_;
  Env* env_ = nullptr;
  Nursery* children_ = nullptr;
  std::optional<nodes::Client> client_;
  std::optional<nodes::SnapshotViews> views_;
  std::map<std::string, std::shared_ptr<nodes::Appender>> appenders_;
  std::map<uint64_t, std::shared_ptr<nodes::OpenFile>> files_;
  std::map<uint64_t, std::shared_ptr<Upload>> uploads_;
  uint64_t last_handle_ = 0;
  std::optional<Event> wake_;
  std::mutex mutex_;  // guards the members below
  bool serving_ = false;
  std::vector<Action> actions_;
};

}  // namespace dogfs
