#pragma once
// MeasuredKernel: a Kernel that reports the system calls of its programs to the run's OperationLog.
// Calls that the mount answers from memory show no service of the cluster, and are left out. So are
// locks that wait for other programs. Written bytes count as a change when they are synced.

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "sim/run/workloads/mounts/kernel.h"
#include "sim/run/workloads/operation_log.h"

namespace dogfs::sim::posix {

class MeasuredKernel final : public Kernel {
 public:
  using Kernel::Kernel;

  // Starts reporting system calls to `log`. Nothing is reported by default.
  void report_to(OperationLog& log, const RunClock& clock, std::string host) {
    log_ = &log;
    clock_ = &clock;
    host_ = std::move(host);
  }

  SystemCall<Node> look_up(Node directory, std::string name, uint32_t process = 0) {
    return measure("mount_other", false, "look up " + name,
                   Kernel::look_up(directory, name, process));
  }
  SystemCall<Node> make(Node directory, std::string name, mount::NewInode inode) {
    return measure("mount_other", true, "make " + name, Kernel::make(directory, name, inode));
  }
  SystemCall<> link(Node node, Node directory, std::string name) {
    return measure("mount_other", true, "link " + name, Kernel::link(node, directory, name));
  }
  SystemCall<> remove(Node directory, std::string name, bool is_directory) {
    return measure("mount_other", true, "remove " + name,
                   Kernel::remove(directory, name, is_directory));
  }
  SystemCall<> rename(Node from, std::string name, Node to, std::string to_name, bool no_replace) {
    return measure("mount_other", true, "rename " + name + " to " + to_name,
                   Kernel::rename(from, name, to, to_name, no_replace));
  }
  SystemCall<std::map<std::string, mount::Stat>> list(Node directory) {
    return measure("mount_other", false, "list", Kernel::list(directory));
  }
  SystemCall<mount::Stat> stat(Node node) {
    return measure("mount_other", false, "stat", Kernel::stat(node));
  }
  SystemCall<> set_stat(Node node, mount::StatChange change, mount::HandleNumber handle = 0) {
    return measure("mount_other", true, "set attributes", Kernel::set_stat(node, change, handle));
  }

  SystemCall<Descriptor> open(Node directory, std::string name, OpenRequest request) {
    CO_TRY(file, co_await measure("mount_open", false, "open " + name,
                                  Kernel::open(directory, name, request)));
    known(file) = {.name = std::move(name)};
    co_return file;
  }
  SystemCall<std::string> read(Descriptor file, uint64_t offset, uint64_t length) {
    return measure("mount_read", false, "read " + known(file).name,
                   Kernel::read(file, offset, length));
  }
  SystemCall<> write(Descriptor file, uint64_t offset, Buffer bytes) {
    known(file).is_dirty = true;
    return measure("mount_write", false, "write " + known(file).name,
                   Kernel::write(file, offset, bytes));
  }
  SystemCall<std::string> send_file(Descriptor file, uint64_t offset, uint64_t length) {
    return measure("mount_read", false, "send " + known(file).name,
                   Kernel::send_file(file, offset, length));
  }
  SystemCall<uint64_t> seek(Descriptor file, uint64_t offset, bool to_data) {
    return measure("mount_other", false, "seek in " + known(file).name,
                   Kernel::seek(file, offset, to_data));
  }
  SystemCall<> punch_hole(Descriptor file, metadata::FileRange range) {
    return measure("mount_write", true, "punch a hole in " + known(file).name,
                   Kernel::punch_hole(file, range));
  }
  SystemCall<uint64_t> copy_range(Descriptor from, uint64_t from_offset, Descriptor to,
                                  metadata::FileRange range) {
    return measure("mount_write", true, "copy into " + known(to).name,
                   Kernel::copy_range(from, from_offset, to, range));
  }
  SystemCall<> lock(Descriptor file, metadata::FileLock wanted, Duration patience) {
    if (patience > 0s) return Kernel::lock(file, wanted, patience);
    return measure("mount_other", false, "change a lock of " + known(file).name,
                   Kernel::lock(file, wanted, patience));
  }
  SystemCall<> sync(Descriptor file) { return commit("fsync ", file, Kernel::sync(file)); }
  SystemCall<> flush(Descriptor file) { return commit("close ", file, Kernel::flush(file)); }
  SystemCall<> close(Descriptor file) { return commit("close ", file, Kernel::close(file)); }

 private:
  // Shorter than any round trip, so a faster call was answered from memory.
  static constexpr Duration kFromMemoryWithin = 50us;
  struct KnownFile {
    std::string name;
    bool is_dirty = false;
  };

  KnownFile& known(const Descriptor& file) { return known_[file.opened.handle]; }

  SystemCall<> commit(const char* verb, const Descriptor& file, SystemCall<> call) {
    const bool dirty = std::exchange(known(file).is_dirty, false);
    return measure(dirty ? "mount_write" : "mount_other", dirty, verb + known(file).name,
                   std::move(call));
  }

  template <class Answer>
  Task<Answer> measure(const char* kind, bool changes, std::string text, Task<Answer> call) {
    if (log_ == nullptr) co_return co_await std::move(call);
    const Instant began = clock_->now();
    const size_t number = log_->begin({host_, kind, changes, std::move(text)});
    Answer answer = co_await std::move(call);
    if (!answer)
      log_->end(number, answer.error());
    else if (clock_->now() - began < kFromMemoryWithin)
      log_->leave_out(number);
    else
      log_->end(number, Sample::End::kDone);
    co_return answer;
  }

  OperationLog* log_ = nullptr;
  const RunClock* clock_ = nullptr;
  std::string host_;
  std::map<mount::HandleNumber, KnownFile> known_;
};

}  // namespace dogfs::sim::posix
