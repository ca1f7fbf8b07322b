#pragma once
// Host: one machine of the simulated world. It outlives the processes that run on it: its disk
// image keeps what was written, its name stays, its clock drifts.
//
// What a host can suffer: crash() is `kill -9` (what was written stays in the page cache, the
// kernel resets its connections), power_off() is the plug (unsynced bytes are lost or torn, peers
// hear nothing), pause() is SIGSTOP. boot() runs the main that was given, as a new process.

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/random.h"
#include "core/env/env.h"
#include "sim/world/disk_model.h"
#include "sim/world/process.h"

namespace dogfs::sim {

class DiskImage;
class SimDisk;

struct HostOptions {
  int drift_ppm = 0;  // of the monotonic clock
  bool buggify = false;
  uint64_t disk_bytes = uint64_t{1} << 34;
  DiskTiming disk_timing;
  ProcessorCosts processor = kBulkProcessor;
  uint32_t processor_slowdown = 0;  // work takes so many times those costs; 0: no time
};

class Host {
 public:
  using Main = std::function<Task<>(Env&)>;

  Host(World& world, uint32_t id, std::string name, const HostOptions& options);
  ~Host();

  const std::string& name() const { return name_; }
  uint32_t id() const { return id_; }
  World& world() const { return world_; }
  const HostOptions& options() const { return options_; }
  Random random(std::string_view domain, uint64_t number = 0) const {
    return world_.random(domain, uint64_t{id_} << 32 | number);
  }

  void set_main(Main main) { main_ = std::move(main); }
  // Powers on if need be and starts a new process. Needs none running.
  Process& boot() { return boot_with(main_); }
  // The same with another program, for this one process.
  Process& boot_with(const Main& main);
  // The running process, or null.
  Process* process() { return up() ? processes_.back().get() : nullptr; }
  bool up() const { return !processes_.empty() && processes_.back()->alive(); }
  uint64_t boots() const { return processes_.size(); }
  bool was_booted() const { return !processes_.empty(); }
  bool powered() const { return powered_; }

  // As World::diverge().
  void diverge(uint64_t variant);
  // Of the process with this id.
  Random process_random(uint32_t id) const {
    const Random own = random("process", id);
    return variant_ == 0 ? own : own.fork("variant", variant_);
  }

  void crash();
  void power_off();
  // Power loss, and the disk is gone for good: the next boot finds an empty one.
  void lose_disk();

  // Until then this point of Buggify fires at every visit, in whichever process.
  void hold_up(std::string_view point, Instant until);
  bool holds_up(std::string_view point);
  // Whether some task waits at such a point now.
  bool is_held_up() const;
  // A task waits at a point that has fired by chance, for a second at most.
  void note_short_hold_up() { held_up_until_ = world_.now() + 1s; }
  // How many of those times some task has come to the point.
  uint64_t hold_ups_met(std::string_view point) const;
  // The processor is so many times slower, also for later processes; 1 ends that. A processor that
  // is not modelled otherwise is so meanwhile.
  void slow_processor(uint64_t factor);
  bool has_slow_processor() const { return processor_factor_ > 1; }

  // While set, attempts to connect to this host go unanswered. Open connections work.
  void set_firewall(bool on) { firewall_ = on; }
  bool has_firewall() const { return firewall_; }

  void set_wall_offset(Duration offset) { wall_offset_ = offset; }
  Duration wall_offset() const { return wall_offset_; }
  // For a process that reads its wall clock; counts the readings of a clock that has jumped.
  Duration read_wall_offset() {
    wrong_wall_readings_ += wall_offset_ != Duration() ? 1 : 0;
    return wall_offset_;
  }
  uint64_t wrong_wall_readings() const { return wrong_wall_readings_; }

  // From the next boot on a process finds an empty directory where the disk was, until it is
  // mounted again. Needs a machine without power, as a mount that is missing comes with a start.
  void unmount_disk();
  void mount_disk();
  bool mounted() const { return mount_point_ == nullptr; }

  // What the disk holds, mounted or not, and how it behaves; both outlive the processes.
  DiskImage& disk_image() { return *disk_image_; }
  DiskModel& disk_model() { return disk_model_; }
  std::unique_ptr<Disk> make_disk(Process& process);
  // Ends every process, for the end of the world.
  void destroy();

 private:
  struct HoldUp {
    Instant until;
    bool met = false;
    uint64_t times_met = 0;
  };

  void end_process();

  World& world_;
  const uint32_t id_;
  const std::string name_;
  const HostOptions options_;
  Main main_;
  bool powered_ = true;
  bool firewall_ = false;
  uint64_t variant_ = 0;
  uint64_t processor_factor_ = 1;
  Duration wall_offset_{};
  std::map<std::string, HoldUp, std::less<>> hold_ups_;
  Instant held_up_until_{};
  uint64_t wrong_wall_readings_ = 0;
  std::unique_ptr<DiskImage> disk_image_;
  std::unique_ptr<DiskImage> mount_point_;           // while the disk is not mounted
  std::vector<std::unique_ptr<DiskImage>> covered_;  // earlier ones: dead processes refer to them
  DiskModel disk_model_;
  Random disk_random_;
  SimDisk* disk_ = nullptr;  // of the latest process
  std::vector<std::unique_ptr<Process>> processes_;
};

}  // namespace dogfs::sim
