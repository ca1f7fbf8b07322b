#include "sim/world/host.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "sim/world/disk_image.h"
#include "sim/world/fabric.h"
#include "sim/world/sim_disk.h"

namespace dogfs::sim {

Host::Host(World& world, uint32_t id, std::string name, const HostOptions& options)
    : world_(world),
      id_(id),
      name_(std::move(name)),
      options_(options),
      disk_image_(std::make_unique<DiskImage>(options.disk_bytes)),
      disk_model_(random("disk"), options.disk_timing),
      disk_random_(random("disk-image")) {}

Host::~Host() = default;

Process& Host::boot_with(const Main& main) {
  CHECK(!up(), "{} is running already", name_);
  const bool was_off = !std::exchange(powered_, true);
  const auto incarnation = static_cast<uint32_t>(processes_.size());
  // Owner ids: unique over hosts and incarnations, the world itself is 0.
  processes_.push_back(std::make_unique<Process>(*this, id_ << Process::kHostShift | incarnation));
  world_.trace().act(name_, "boots, incarnation {}", incarnation);
  if (was_off) world_.fabric().powered_on(*this);
  Process& process = *processes_.back();
  slow_processor(processor_factor_);
  world_.prepare(*this, process.env());
  if (main) process.start(main(process.env()));
  world_.life_changed(*this);
  return process;
}

void Host::slow_processor(uint64_t factor) {
  processor_factor_ = factor;
  const uint64_t usual = options_.processor_slowdown;
  const uint64_t slowdown = factor > 1 ? std::max<uint64_t>(usual, 1) * factor : usual;
  if (!up()) return;
  if (slowdown > 0 && process()->processor() == nullptr)
    process()->model_processor(options_.processor);
  if (Processor* processor = process()->processor()) processor->set_slowdown(slowdown);
}

// Frames first; then what they had asked of the disk happens or does not.
void Host::end_process() {
  processes_.back()->kill();
  disk_->kill();
  world_.life_changed(*this);
}

void Host::diverge(uint64_t variant) {
  variant_ = variant;
  disk_model_.reseed(random("disk").fork("variant", variant));
  disk_random_ = random("disk-image").fork("variant", variant);
  if (Process* running = process())
    running->env().random() = process_random(running->owner_id()).fork("node");
}

void Host::hold_up(std::string_view point, Instant until) {
  HoldUp& hold = hold_ups_[std::string(point)];
  hold.until = until;
  hold.met = false;
}

bool Host::holds_up(std::string_view point) {
  const auto found = hold_ups_.find(point);
  if (found == hold_ups_.end() || world_.now() >= found->second.until) return false;
  if (std::exchange(found->second.met, true)) return true;
  ++found->second.times_met;
  world_.trace().act(name_, "{}", point);
  return true;
}

bool Host::is_held_up() const {
  return world_.now() < held_up_until_ ||
         std::ranges::any_of(
             hold_ups_,
             [this](const auto& named) {
               return named.second.met && world_.now() < named.second.until;
             });
}

uint64_t Host::hold_ups_met(std::string_view point) const {
  const auto found = hold_ups_.find(point);
  return found == hold_ups_.end() ? 0 : found->second.times_met;
}

void Host::crash() {
  if (!up()) return;
  world_.trace().act(name_, "{}", process()->has_stopped() ? "has stopped" : "is killed");
  end_process();
  (mounted() ? *disk_image_ : *mount_point_).process_crash(disk_random_);
}

void Host::power_off() {
  if (!std::exchange(powered_, false)) return;
  world_.trace().act(name_, "loses power");
  // The kernel was still sending for processes that had ended, too.
  for (const auto& incarnation : processes_) world_.fabric().silence(*incarnation);
  if (up()) end_process();
  (mounted() ? *disk_image_ : *mount_point_).power_loss(disk_random_);
}

void Host::unmount_disk() {
  CHECK(!powered_, "{} runs", name_);
  if (!mounted()) return;
  world_.trace().act(name_, "will start without its disk");
  mount_point_ = std::make_unique<DiskImage>(options_.disk_bytes);
}

void Host::mount_disk() {
  CHECK(!powered_, "{} runs", name_);
  if (mounted()) return;
  world_.trace().act(name_, "has its disk mounted again");
  covered_.push_back(std::move(mount_point_));
}

void Host::lose_disk() {
  power_off();
  world_.trace().act(name_, "loses its disk");
  disk_image_->wipe();
  disk_model_.revive();
}

std::unique_ptr<Disk> Host::make_disk(Process& process) {
  DiskImage& image = mounted() ? *disk_image_ : *mount_point_;
  auto disk = std::make_unique<SimDisk>(world_, process, image, disk_model_);
  disk_ = disk.get();
  return disk;
}

void Host::destroy() {
  for (auto& process : processes_) process->kill();
}

}  // namespace dogfs::sim
