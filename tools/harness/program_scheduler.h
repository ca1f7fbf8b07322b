#pragma once
// ProgramScheduler: lets blocking programs wait in one simulated world. Whoever touches the world
// holds this lock, so any thread may. A thread that waits runs the world itself, and keeps the lock
// meanwhile. The programs of run_together() do not: only one of them runs at a time, and the caller
// of run_together() runs the world. So their order is that of simulated time, and can be repeated.

#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <thread>
#include <vector>

namespace dogfs::sim {

class World;

class ProgramScheduler {
 public:
  explicit ProgramScheduler(World& world) : world_(world) {}

  // Throws Code::kInvalid if this thread holds the lock already.
  void lock();
  void unlock();
  bool is_held_by_this_thread() const { return holder_ == std::this_thread::get_id(); }

  // The methods below require the lock, and may release it while they wait.

  // Returns once `ended()` is true.
  void await(const std::function<bool()>& ended);
  // Rethrows the exception of the first program that threw.
  void run_together(const std::vector<std::function<void()>>& programs);
  bool in_program() const { return programs_.contains(std::this_thread::get_id()); }

 private:
  struct Program;
  void give_turn(Program& program);

  World& world_;
  std::mutex mutex_;
  std::atomic<std::thread::id> holder_;
  std::map<std::thread::id, Program*> programs_;
};

}  // namespace dogfs::sim
