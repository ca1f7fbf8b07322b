#pragma once
// HeldSignals: blocks SIGINT, SIGTERM and SIGHUP, for a program that must clean up and polls for
// them. Create it before any thread; threads and forks inherit the mask, spawned processes need
// not. Only one may exist at a time. signal() consumes a pending signal.

namespace dogfs::tool {

class HeldSignals {
 public:
  HeldSignals();
  ~HeldSignals();  // unblocks the signals, so any pending signal is delivered now
  HeldSignals(const HeldSignals&) = delete;
  HeldSignals& operator=(const HeldSignals&) = delete;

  // The first signal that arrived since construction, or 0.
  int signal();

  // Unblocks the signals during its lifetime, for code that handles them itself.
  class Released {
   public:
    Released();
    ~Released();
    Released(const Released&) = delete;
    Released& operator=(const Released&) = delete;
  };

 private:
  int signal_ = 0;
};

}  // namespace dogfs::tool
