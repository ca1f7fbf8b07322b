#include "tools/harness/program_scheduler.h"

#include <algorithm>
#include <exception>
#include <list>
#include <semaphore>
#include <thread>

#include "sim/world/world.h"
#include "tools/client/dogfs/blocking_client.h"

namespace dogfs::sim {

struct ProgramScheduler::Program {
  std::binary_semaphore turn{0};
  std::binary_semaphore turn_over{0};
  const std::function<bool()>* awaited = nullptr;  // null: the program is runnable
  bool ended = false;
  std::jthread thread;
};

void ProgramScheduler::lock() {
  if (is_held_by_this_thread())
    throw Failure(
        Code::kInvalid,
        "a stream of put() or get() called the simulated cluster; call it before or after");
  mutex_.lock();
  holder_ = std::this_thread::get_id();
}

void ProgramScheduler::unlock() {
  holder_ = std::thread::id();
  mutex_.unlock();
}

void ProgramScheduler::await(const std::function<bool()>& ended) {
  if (!in_program()) {
    while (!ended()) world_.step();
    return;
  }
  Program& program = *programs_.at(std::this_thread::get_id());
  program.awaited = &ended;
  unlock();
  program.turn_over.release();
  program.turn.acquire();
  lock();
}

// Runs the program until it yields. Releases the lock, which the program's own threads may need.
void ProgramScheduler::give_turn(Program& program) {
  program.awaited = nullptr;
  unlock();
  program.turn.release();
  program.turn_over.acquire();
  lock();
}

void ProgramScheduler::run_together(const std::vector<std::function<void()>>& programs) {
  std::exception_ptr thrown;
  std::list<Program> all;
  for (const auto& body : programs) {
    Program& program = all.emplace_back();
    program.thread = std::jthread([&program, &body, &thrown] {
      program.turn.acquire();
      try {
        body();
      } catch (...) {
        if (!thrown) thrown = std::current_exception();
      }
      program.ended = true;
      program.turn_over.release();
    });
    programs_[program.thread.get_id()] = &program;
  }
  while (!all.empty()) {
    const auto ready = std::ranges::find_if(all, [](const Program& program) {
      return program.awaited == nullptr || (*program.awaited)();
    });
    if (ready == all.end()) {
      world_.step();
      continue;
    }
    give_turn(*ready);
    if (!ready->ended) continue;
    programs_.erase(ready->thread.get_id());
    all.erase(ready);
  }
  if (thrown) std::rethrow_exception(thrown);
}

}  // namespace dogfs::sim
