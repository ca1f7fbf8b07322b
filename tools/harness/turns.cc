#include "tools/harness/turns.h"

#include <algorithm>
#include <exception>
#include <list>
#include <thread>

#include "sim/world/world.h"

namespace dogfs::sim {

struct Turns::Program {
  std::binary_semaphore turn{0};
  const std::function<bool()>* awaited = nullptr;  // null: it can go on
  bool ended = false;
  std::jthread thread;
};

void Turns::await(const std::function<bool()>& ended) {
  if (running_ == nullptr) {
    while (!ended()) world_.step();
    return;
  }
  Program& program = *running_;
  program.awaited = &ended;
  owners_turn_.release();
  program.turn.acquire();
}

void Turns::give_turn(Program& program) {
  running_ = &program;
  program.awaited = nullptr;
  program.turn.release();
  owners_turn_.acquire();
  running_ = nullptr;
}

void Turns::run_together(const std::vector<std::function<void()>>& programs) {
  std::exception_ptr thrown;
  std::list<Program> all;
  for (const auto& body : programs) {
    Program& program = all.emplace_back();
    program.thread = std::jthread([this, &program, &body, &thrown] {
      program.turn.acquire();
      try {
        body();
      } catch (...) {
        if (!thrown) thrown = std::current_exception();
      }
      program.ended = true;
      owners_turn_.release();
    });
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
    if (ready->ended) all.erase(ready);
  }
  if (thrown) std::rethrow_exception(thrown);
}

}  // namespace dogfs::sim
