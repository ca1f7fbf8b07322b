#include "tools/staging/delay_line.h"

#include <algorithm>
#include <cerrno>
#include <cstring>

#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "tools/dogfs/cli/system_error.h"

namespace dogfs::tool {
namespace {

// The virtio_net_hdr before each TAP frame. <linux/virtio_net.h> does not compile as C++.
struct OffloadHeader {
  uint8_t flags;
  uint8_t segmentation;  // 0: the frame is one packet
  uint16_t header_bytes;
  uint16_t segment_bytes;
  uint16_t checksum_start;
  uint16_t checksum_offset;
};

// Offsets in an Ethernet frame with IPv4. The hosts' addresses differ only in their last byte.
constexpr size_t kEthernet = sizeof(OffloadHeader);
constexpr size_t kToStation = kEthernet + 5;
constexpr size_t kFromStation = kEthernet + 11;
constexpr size_t kIp = kEthernet + 14;
constexpr size_t kFromHost = kIp + 15;
constexpr size_t kToHost = kIp + 19;
constexpr std::string_view kStationPrefix{"\x02\x00\x00\x00\x01", 5};
constexpr size_t kFrameBytesMax = kIp + UINT16_MAX;
// Limits the frames read per loop iteration, so that a busy sender cannot delay due frames.
constexpr int kFramesPerTurnMax = 32;
// The lowest link rate for segmentation offload. Below it, the largest frame takes over 10 ms,
// which makes queueing too coarse.
constexpr uint64_t kOffloadedBytesPerSecondMin = 100 * kFrameBytesMax;
// The longest queueing delay on a rate-limited link. Later frames are dropped, as in a switch.
constexpr Duration kQueueMax = 200ms;

// Changes one byte of a TCP segment's payload, and makes the segment's checksum fit (RFC 1624), as
// a faulty device does that computes the checksum anew. False: the frame has no such payload.
bool change_payload(std::string& frame, Random& random) {
  constexpr size_t kTcpHeaderBytes = 20;
  const auto byte = [&frame](size_t at) -> size_t { return static_cast<uint8_t>(frame[at]); };
  const auto word = [&byte](size_t at) { return byte(at) << 8 | byte(at + 1); };
  const size_t tcp = kIp + (4 * (byte(kIp) & 0xF));
  const size_t end = kIp + word(kIp + 2);
  if (byte(kIp + 9) != IPPROTO_TCP || end > frame.size() || tcp + kTcpHeaderBytes > end)
    return false;
  const size_t payload = tcp + (4 * (byte(tcp + 12) >> 4));
  if (payload >= end) return false;
  const size_t at = payload + random.below(end - payload);
  const size_t shift = (at - tcp) % 2 == 0 ? 8 : 0;
  const size_t before = byte(at) << shift;
  frame[at] = static_cast<char>(byte(at) ^ random.between(1, UINT8_MAX));
  const size_t checksum = tcp + 16;
  size_t sum = (word(checksum) ^ 0xFFFF) + (before ^ 0xFFFF) + (byte(at) << shift);
  while (sum > 0xFFFF) sum = (sum & 0xFFFF) + (sum >> 16);
  frame[checksum] = static_cast<char>(~sum >> 8);
  frame[checksum + 1] = static_cast<char>(~sum);
  return true;
}

// The frame's size on a real wire, where each TCP segment of an offloaded frame repeats the
// headers.
uint64_t bytes_on_wire(std::string_view frame) {
  OffloadHeader offload{};
  std::memcpy(&offload, frame.data(), sizeof offload);
  const size_t own = frame.size() - kEthernet;
  if (offload.segmentation == 0 || offload.segment_bytes == 0) return own;
  const size_t tcp_words =
      static_cast<uint8_t>(frame.at(kEthernet + offload.checksum_start + 12)) >> 4;
  const size_t headers = offload.checksum_start + (4 * tcp_words);
  return own + ((own - headers - 1) / offload.segment_bytes * headers);
}

}  // namespace

std::string DelayLine::mac_address_of(uint8_t host) {
  return fmt::format("02:00:00:00:01:{:02x}", host);
}

Result<std::unique_ptr<DelayLine>> DelayLine::make(const std::string& device) {
  const int descriptor = ::open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC);
  if (descriptor < 0)
    return fail_errno(errno,
                      "slow links need /dev/net/tun (run as root, with the module tun loaded)");
  ifreq request{};
  request.ifr_flags = IFF_TAP | IFF_NO_PI | IFF_VNET_HDR;
  device.copy(request.ifr_name, IFNAMSIZ - 1);
  if (::ioctl(descriptor, TUNSETIFF, &request) == 0)
    return std::unique_ptr<DelayLine>(new DelayLine(descriptor));
  const int error = errno;
  ::close(descriptor);
  return fail_errno(error, "the TAP device for slow links");
}

DelayLine::DelayLine(int device)
    : device_(device), thread_([this](const std::stop_token& stop) { relay(stop); }) {}

DelayLine::~DelayLine() {
  thread_ = {};
  ::close(device_);
}

uint64_t DelayLine::add(Rule rule) {
  const std::scoped_lock lock(mutex_);
  rules_.emplace(next_rule_, std::move(rule));
  choose_offloads();
  return next_rule_++;
}

void DelayLine::add_distance(uint8_t from, uint8_t to, Duration distance) {
  const std::scoped_lock lock(mutex_);
  distances_[{from, to}] += distance;
}

void DelayLine::remove(uint64_t rule) {
  const std::scoped_lock lock(mutex_);
  rules_.erase(rule);
  choose_offloads();
}

void DelayLine::set_link(uint8_t host, Link link) {
  const std::scoped_lock lock(mutex_);
  uplinks_[host].link = link;
  downlinks_[host].link = link;
  choose_offloads();
}

DelayLine::Traffic DelayLine::traffic(uint8_t host) {
  const std::scoped_lock lock(mutex_);
  return {.sent = uplinks_[host].carried_bytes,
          .received = downlinks_[host].carried_bytes,
          .overflows = uplinks_[host].overflows + downlinks_[host].overflows};
}

// Enables segmentation offload (up to 45 packets per frame) to save CPU, except on slow links and
// during faults, which must hit single packets. A failed ioctl costs only CPU time.
void DelayLine::choose_offloads() {
  const bool slow = std::ranges::any_of(uplinks_, [](const auto& lane) {
    const uint64_t rate = lane.second.link.bytes_per_second;
    return rate > 0 && rate < kOffloadedBytesPerSecondMin;
  });
  const unsigned long offloads = slow || !rules_.empty() ? 0 : TUN_F_CSUM | TUN_F_TSO4;
  ::ioctl(device_, TUNSETOFFLOAD, offloads);
}

bool DelayLine::has_rule_for(DirectedLink way) {
  const std::scoped_lock lock(mutex_);
  return std::ranges::any_of(rules_,
                             [&](const auto& rule) { return rule.second.ways.contains(way); });
}

void DelayLine::count(sim::Tally& tally) {
  const std::scoped_lock lock(mutex_);
  for (const auto& [name, count] : tally_) tally[name] += count;
  tally["frames_delayed"] += frames_delayed_;
  for (const auto* lanes : {&uplinks_, &downlinks_})
    for (const auto& [host, lane] : *lanes) tally["queue_overflows"] += lane.overflows;
}

std::optional<DelayLine::Moment> DelayLine::Lane::pass(Moment at, uint64_t wire_bytes) {
  if (busy_until > at + link.queue) {
    ++overflows;
    return std::nullopt;
  }
  carried_bytes += wire_bytes;
  if (link.bytes_per_second == 0) return at;
  busy_until =
      std::max(busy_until, at) + Duration(wire_bytes * 1'000'000'000 / link.bytes_per_second);
  return busy_until;
}

void DelayLine::relay(const std::stop_token& stop) {
  // Raise the priority, so that busy servers do not add network latency. This works only for root.
  ::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), -15);
  std::string buffer(kFrameBytesMax, '\0');
  while (!stop.stop_requested()) {
    Duration wait = 20ms;
    if (!frames_.empty())
      wait = std::clamp<Duration>(frames_.begin()->first - Moment::clock::now(), 0s, wait);
    const timespec limit{.tv_sec = 0, .tv_nsec = wait.count()};
    pollfd readable{device_, POLLIN, 0};
    ::ppoll(&readable, 1, &limit, nullptr);
    for (int i = 0; readable.revents != 0 && i < kFramesPerTurnMax; ++i) {
      const ssize_t size = ::read(device_, buffer.data(), buffer.size());
      if (size <= 0) break;
      take({buffer.data(), static_cast<size_t>(size)});
    }
    pass_on_due_frames();
  }
}

// Queues a received frame. Ignores frames for other MAC addresses, which the bridge floods here.
void DelayLine::take(std::string_view bytes) {
  if (bytes.size() <= kToHost || !bytes.substr(kEthernet).starts_with(kStationPrefix) ||
      bytes[kToStation] != kOwnNumber)
    return;
  const DirectedLink way(static_cast<uint8_t>(bytes[kFromHost]),
                         static_cast<uint8_t>(bytes[kToHost]));
  Frame frame{.bytes = std::string(bytes), .wire_bytes = bytes_on_wire(bytes)};
  frame.bytes[kToStation] = bytes[kToHost];
  frame.bytes[kFromStation] = kOwnNumber;
  const std::scoped_lock lock(mutex_);
  auto leaves = uplinks_[way.first].pass(Moment::clock::now(), frame.wire_bytes);
  if (leaves && !rules_.empty()) leaves = apply_link_faults(frame, way, *leaves);
  if (!leaves) return;
  frames_.emplace(*leaves + distances_[way], std::move(frame));
  ++frames_delayed_;
}

std::optional<DelayLine::Moment> DelayLine::apply_link_faults(Frame& frame, DirectedLink way,
                                                              Moment at) {
  Moment leaves = at;
  std::map<sim::FaultKind, uint64_t> worst;
  for (auto& [number, rule] : rules_) {
    if (!rule.ways.contains(way)) continue;
    if (rule.kind == sim::FaultKind::kMtu && frame.bytes.size() - kIp > rule.amount) {
      ++tally_["mtu.effect"];
      return std::nullopt;
    }
    worst[rule.kind] = std::max(worst[rule.kind], rule.amount);
    if (rule.kind != sim::FaultKind::kBandwidth) continue;
    ++tally_["bandwidth.effect"];
    if (rule.busy_until > at + kQueueMax) return std::nullopt;
    rule.busy_until =
        std::max(rule.busy_until, at) + Duration(frame.wire_bytes * 1'000'000'000 / rule.amount);
    leaves = std::max(leaves, rule.busy_until);
  }
  if (random_.chance(worst[sim::FaultKind::kPacketLoss], 1'000'000)) {
    ++tally_["packet_loss.effect"];
    return std::nullopt;
  }
  if (random_.chance(worst[sim::FaultKind::kCorruption], 1'000'000) &&
      change_payload(frame.bytes, random_))
    ++tally_["corruption.effect"];
  return leaves + std::chrono::milliseconds(worst[sim::FaultKind::kClog]);
}

// Frames join the queue of the receiver's link in the order of their arrival there.
void DelayLine::pass_on_due_frames() {
  const Moment now = Moment::clock::now();
  while (!frames_.empty() && frames_.begin()->first <= now) {
    auto due = frames_.extract(frames_.begin());
    Frame& frame = due.mapped();
    if (std::exchange(frame.passed_links, true)) {
      // A frame that the device refuses is lost, as on any network.
      std::ignore = ::write(device_, frame.bytes.data(), frame.bytes.size());
      continue;
    }
    const std::scoped_lock lock(mutex_);
    Lane& lane = downlinks_[static_cast<uint8_t>(frame.bytes[kToHost])];
    if (const auto passed = lane.pass(due.key(), frame.wire_bytes)) {
      due.key() = *passed;
      frames_.insert(std::move(due));
    }
  }
}

}  // namespace dogfs::tool
