#pragma once
// CancelScope: runs a task as a part of the calling task, and lets others cancel that part alone.
// The caller goes on afterwards. No task is spawned. One thread; it serves one call of run(), and
// outlives that call.

#include "core/env/env.h"

namespace dogfs {

class CancelScope {
 public:
  explicit CancelScope(Env& env) : env_(env) {}
  CancelScope(const CancelScope&) = delete;
  CancelScope& operator=(const CancelScope&) = delete;

  // Returns when the task has ended, by itself or by cancel(). A cancellation of the caller
  // propagates, and so does any exception that cancel() has not caused.
  Task<> run(Task<> task);
  // Cancels the task at its current or next co_await. If called before run(), the task never
  // begins. If called after run(), nothing happens.
  void cancel();

 private:
  Task<> run_in_child(Task<> task);
  Task<> run_and_note(Task<> task, bool& returned);

  Env& env_;
  TaskCancellation* running_ = nullptr;  // the state of the task that is waiting in run()
  bool cancelled_ = false;
};

}  // namespace dogfs
