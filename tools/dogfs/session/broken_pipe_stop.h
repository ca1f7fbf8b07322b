#pragma once
// BrokenPipeStop: while it lives, SIGPIPE cancels the command as SIGTERM does, and kills the
// process only at the destructor. So `dogfs cat --snapshot NAME FILE | head` releases its hold. It
// lives in the body of a command, one at a time.

namespace dogfs::tool {

class BrokenPipeStop {
 public:
  BrokenPipeStop();
  ~BrokenPipeStop();
  BrokenPipeStop(const BrokenPipeStop&) = delete;
  BrokenPipeStop& operator=(const BrokenPipeStop&) = delete;

 private:
  void (*before_)(int);
};

}  // namespace dogfs::tool
