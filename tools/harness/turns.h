#pragma once
// Turns: lets blocking programs wait in one simulated world. Each has a thread, but only one thread
// runs at a time, and the owner's thread alone runs the world. So the order is that of simulated
// time, and a run can be repeated.

#include <functional>
#include <semaphore>
#include <vector>

namespace dogfs::sim {

class World;

class Turns {
 public:
  explicit Turns(World& world) : world_(world) {}

  // Returns when `ended`. From the owner's thread, or from a program of run_together().
  void await(const std::function<bool()>& ended);
  // Rethrows the exception of the first program that threw.
  void run_together(const std::vector<std::function<void()>>& programs);
  bool in_program() const { return running_ != nullptr; }

 private:
  struct Program;
  void give_turn(Program& program);

  World& world_;
  Program* running_ = nullptr;
  std::binary_semaphore owners_turn_{0};
};

}  // namespace dogfs::sim
