// The steps of a generated program that has a cluster to itself: they change its clocks, fill its
// disks, switch its servers off, and split its metadata.

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include "core/placement/reserve.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/open_file.h"
#include "nodes/health/examination.h"
#include "nodes/transport/appender.h"
#include "sim/check/content.h"
#include "sim/run/workloads/programs/program.h"
#include "sim/world/disk_image.h"
#include "sim/world/fabric.h"

namespace dogfs::sim {
namespace {

class MachineSteps final : public StepFamily {
 public:
  explicit MachineSteps(Program& program) : program_(program) {
    program.add_step(2, [this] { return pass_time(); });
    if (machines_ < 2) program.add_step(3, [this] { return set_one_clock(); });
    if (sets_all_clocks_)
      program.add_step(1, [this] { return set_all_clocks(generate_clock_error(), 3); });
    if (cluster_.metadata().size() == 1 && machines_ == 0 && random_.chance(1, 2))
      program.add_step(1, [this] { return lose_witnesses(); });
    if (cluster_.shape().deletion_grace > 1min)
      program.add_step(4, [this] { return fill_disks(); });
    program.add_step(6, [this] { return read_in_outage(); });
    if (cluster_.shape().groups.count > 1) program.add_step(6, [this] { return split(); });
    program.favour(Drill::kProtection, 30,
                   [this] { return set_all_clocks(generate_clock_error(), 2); });
    program.favour(Drill::kFullDisks, 80, [this] { return write_to_full_disks(); });
    program.favour(Drill::kOpenBlock, 150, [this] { return read_in_outage(); });
    program.favour(Drill::kClock, 25, [this] { return pass_time(); });
    program.favour(Drill::kClock, 60, [this] { return set_own_clock(); });
    program.favour(Drill::kClock, 30,
                   [this] { return machines_ > 0 ? shift_machine() : set_one_clock(); });
    if (machines_ == 0 || machines_ > 2)
      program.favour(Drill::kClock, 20, [this] { return cut_leader_off(); });
  }

  // The protections that are left must hold when all clocks are past their dates.
  Task<> finish() override {
    if (!sets_all_clocks_) co_return;
    for (int round = 0; round < 4; ++round) co_await program_.make_changes();
    co_await program_.skip_time(1h * static_cast<int>(random_.between(1, 80)));
    co_await set_all_clocks(10'000h, 0);
  }

 private:
  enum class FullDiskWrite : uint8_t { kIntoDeadBytes, kStream, kAppend, kInVain };
  using Files = std::map<std::string, std::string>;  // bytes by path
  // Offsets from the true time, in seconds.
  struct PromisedTime {
    int64_t of_ages = 0;
    int64_t of_dates = 0;
    int64_t slack = 3;
  };

  Task<> try_early_deletions() {
    for (const auto& attempt : program_.early_deletions) co_await attempt();
  }

  Task<> pass_time() {
    co_await program_.skip_time(11min * (1 << random_.below(10)));
    co_await try_early_deletions();
  }

  Duration generate_clock_error() {
    return (random_.chance(2, 3) ? 5min : -5min) * (int64_t{1} << random_.below(20));
  }

  Task<Result<std::string>> find_wrong_time(Duration error) {
    CO_TRY(time, co_await client_.cluster_time());
    const int64_t ahead = time.trusted.seconds() - program_.now();
    if (ahead > 3 && !program_.clocks_are_wrong)
      program_.report(Oracle::kTrustedTime, "the cluster trusts a clock that is ahead");
    if (std::abs(ahead - error / 1s) <= 3) co_return std::string();
    co_return fmt::format("the trusted time is off by {} s", ahead - error / 1s);
  }

  // The command names every server, and a drawn restart may meet it.
  Task<bool> accept_clocks() {
    if (co_await program_.run.errors.watch("accepting the clocks", client_.accept_time(), {},
                                           kEveryMetadataServer))
      co_return true;
    co_await program_.await_calm();
    co_return co_await program_.insist([this] { return ignore_answer(client_.accept_time()); });
  }

  // A single machine follows a long step of its clock by half a second each second.
  Task<> check_slow_following(Duration early, Duration late) {
    if (random_.chance(1, 3)) restart_leader();
    co_await program_.env.sleep(13s);
    const auto time = co_await client_.cluster_time();
    if (time && (time->trusted.seconds() > program_.now() + early / 1s + 8 ||
                 time->stamp.seconds() < program_.now() + late / 1s - 15))
      program_.report(Oracle::kTrustedTime, "a single machine believes a long step of its clock");
    co_await accept_clocks();
  }

  void restart_leader() {
    cluster_.world().after({}, [this] { cluster_.restart(*cluster_.leader()); });
  }

  Task<> set_clocks(Duration error) {
    const Duration before = std::exchange(common_error_, error);
    if (program_.has_one_machine) {
      wrong_machine_->set_wall_offset(before);
      co_await accept_clocks();
      co_await program_.env.sleep(500ms);
    }
    for (Host* host : cluster_.metadata()) host->set_wall_offset(error);
    for (Host* host : cluster_.chunk()) host->set_wall_offset(error);
    program_.env.log().info("all clocks are {} minutes ahead", error / 1min);
    if (program_.has_one_machine && std::chrono::abs(error - before) > 15min)
      co_await check_slow_following(std::min(before, error), std::max(before, error));
    co_await program_.env.sleep(2s);
    co_await program_.demand(Oracle::kTrustedTime, 70s, [&] { return find_wrong_time(error); });
  }

  // The clock stays wrong during the following steps, and must change nothing.
  Task<> set_one_clock() {
    wrong_machine_->set_wall_offset(generate_clock_error());
    program_.env.log().info("the clock of {} jumps", wrong_machine_->name());
    return program_.demand(Oracle::kTrustedTime, 20s, [this] { return find_wrong_time({}); });
  }

  // One or two machines are left, so no majority outvotes a wrong clock. Ages must not grow by it,
  // and dates must not get earlier.
  Task<> doubt_clocks() {
    program_.clocks_were_wrong = true;
    const bool restarts = random_.chance(1, 3);
    wrong_machine_->set_wall_offset(generate_clock_error());
    if (restarts) restart_leader();
    for (int look = 0; look < 3; ++look) {
      co_await program_.env.sleep(1s);
      const auto time = co_await client_.cluster_time();
      if (time && (time->trusted.seconds() > program_.now() + 3 ||
                   (!restarts && time->stamp.seconds() < program_.now() - 4)))
        program_.report(Oracle::kTrustedTime, "the cluster follows an unconfirmed clock");
    }
    wrong_machine_->set_wall_offset({});
  }

  Task<> lose_witnesses() {
    co_await program_.without_servers(cluster_.chunk().size() - random_.below(2), doubt_clocks());
    co_await program_.env.sleep(4s);
    co_await set_clocks({});
  }

  // The cluster believes its clocks then, but counts every period of protection, too.
  Task<> set_all_clocks(Duration error, int rounds) {
    program_.clocks_are_wrong = program_.clocks_were_wrong = true;
    ++program_.wrong_clock_periods;
    co_await set_clocks(error);
    for (int round = 0; round < rounds; ++round) co_await program_.make_changes();
    // The leader looks at a retention again only after a minute.
    if (rounds == 0) co_await program_.skip_time(2min);
    co_await try_early_deletions();
    co_await set_clocks({});
    program_.clocks_are_wrong = false;
  }

  // The program's machine also has its mounts and gateways.
  Task<> set_own_clock() {
    const Duration error = random_.chance(1, 4) ? 0s : generate_clock_error();
    cluster_.world().host("program").set_wall_offset(-error);
    program_.env.log().info("the program's clock is {} minutes behind", error / 1min);
    ++program_.tally["drill_wrong_clocks"];
    return program_.make_changes();
  }

  // The promises of tools/manual/concepts/clocks.md, some time after one machine's clock has
  // jumped.
  PromisedTime promised_time(int64_t error, Duration passed, bool restarts) const {
    if (machines_ > 2) return {};
    if (machines_ == 2) return {std::min<int64_t>(error, 0), std::max<int64_t>(error, 0)};
    if (std::abs(error) <= 900) return {error, error};
    const int64_t followed = (error > 0 ? passed : -passed) / 2s;
    // A restarted server counts on from the time that it has saved last.
    return {std::min(error, followed), std::max(error, followed), restarts ? 600 : 6};
  }

  ProgramCall compare_time(PromisedTime promised) {
    nodes::MemorySource nothing{std::string()};
    CO_TRY_VOID(co_await client_.put("/dated", nothing, {}));
    CO_TRY(file, co_await client_.attributes("/dated"));
    CO_TRY(time, co_await client_.cluster_time());
    const int64_t ages = time.trusted.seconds() - program_.now();
    const int64_t dates = file.modified.seconds() - program_.now();
    if (std::max(std::abs(ages - promised.of_ages), std::abs(dates - promised.of_dates)) >
        promised.slack)
      program_.report(Oracle::kTrustedTime,
                      fmt::format("ages are off by {} s and dates by {} s, not by {} s and {} s",
                                  ages, dates, promised.of_ages, promised.of_dates));
    co_return Result<void>();
  }
  Task<bool> check_time(PromisedTime promised) {
    return program_.insist([this, promised] { return compare_time(promised); });
  }

  ProgramCall check_findings(bool is_in_doubt) {
    CO_TRY(health, co_await nodes::examine_health(program_.env, client_, program_.clients.admin));
    std::string said;
    for (const nodes::Finding& finding : health.findings) said += fmt::format(" {}", finding.code);
    if (said.contains("CLOCK_SKEW") != (machines_ > 1) ||
        said.contains("CLOCK_IN_DOUBT") != is_in_doubt)
      program_.report(Oracle::kTrustedTime, "with one wrong clock, the findings are:" + said);
    co_return Result<void>();
  }

  Task<> begin_exact_check() {
    co_await program_.await_calm();
    co_await set_clocks({});
    program_.clocks_were_wrong = true;
    ++program_.wrong_clock_periods;
    ++program_.tally["drill_wrong_clocks"];
  }

  // All servers of one machine get a wrong clock. The leader may restart at that moment.
  Task<> shift_machine() {
    co_await begin_exact_check();
    const size_t machine = random_.chance(1, 3) ? 0 : random_.below(machines_);
    const int64_t error = (random_.chance(2, 3) ? 90 : -90) *
                          (int64_t{1} << random_.below(random_.chance(1, 2) ? 6 : 22));
    const bool restarts = random_.chance(1, 2) && (machines_ > 1 || std::abs(error) > 1800);
    const PromisedTime at_first = promised_time(error, {}, restarts);
    const Instant began = cluster_.now();
    program_.env.log().info("clock {} of {} is off by {} s", machine + 1, machines_, error);
    for (Host* host : program_.shared_machines[machine]) host->set_wall_offset(1s * error);
    if (restarts) restart_leader();
    // The leader notices a step of its own clock at once, and of another clock at its next poll.
    co_await program_.env.sleep(machines_ == 2 && machine > 0 && !restarts ? 65s : 1ms);
    co_await check_time(at_first);
    co_await program_.env.sleep(machines_ == 1 ? 40s : 12s);
    co_await check_time(promised_time(error, cluster_.now() - began, restarts));
    co_await program_.insist([&] { return check_findings(at_first.of_ages != at_first.of_dates); });
    // An administrator's word counts only where no other machine contradicts it.
    const bool accepts = random_.chance(1, 3);
    if (accepts && co_await accept_clocks())
      co_await check_time(machines_ == 1 ? PromisedTime{error, error} : at_first);
    if (machines_ > 3) co_await program_.make_changes();  // a power loss still leaves three
    co_await try_early_deletions();
    for (Host* host : program_.shared_machines[machine]) host->set_wall_offset({});
    if (accepts) co_await accept_clocks();
    co_await program_.env.sleep(7s);  // a leader in doubt polls every five seconds
    co_await check_time({});
  }

  // The leader reaches at most one other machine, which cannot outvote its clock. The other
  // machines must do so as soon as the partition ends.
  Task<> cut_leader_off() {
    co_await begin_exact_check();
    Host& leader = *cluster_.leader();
    std::vector<Host*> away = cluster_.chunk();
    if (const auto& voters = cluster_.metadata(); voters.size() > 1)
      away.push_back(voters[voters.front() == &leader ? 1 : 0]);
    const auto end_fault = program_.run.errors.note_fault(FaultKind::kPartition);
    program_.env.log().info("{} is cut off, and its clock jumps ahead", leader.name());
    for (const Host* host : away) cluster_.world().fabric().block(*host, leader);
    leader.set_wall_offset(std::chrono::days(random_.between(1, 400)));
    co_await program_.env.sleep(2500ms);
    for (const Host* host : away) cluster_.world().fabric().unblock(*host, leader);
    co_await program_.env.sleep(2500ms);
    end_fault();
    co_await check_time({});
    leader.set_wall_offset({});
  }

  Task<> split() {
    if (cluster_.partitioned()) co_return;
    co_await program_.await_calm();
    co_await program_.insist(
        [this] { return split_metadata(program_.clients, cluster_.shape().groups.count); });
  }

  ProgramCall put_filler(uint64_t size) {
    nodes::MemorySource source(make_bytes(size, random_.next()));
    nodes::PutOptions options{.pack = false, .in_blocks = true, .size = size};
    if (random_.chance(1, 2)) options.write_memory = 4 * limits::kKiB;
    CO_TRY_VOID(co_await client_.put("/filler", source, options));
    co_return co_await ignore_answer(client_.remove("/filler", false, true));
  }

  Task<Result<std::string>> find_garbage() {
    CO_TRY(status, co_await client_.cluster_status());
    co_return std::string(status.counters.garbage_bytes > 0 ? "garbage stays on full disks" : "");
  }

  // Other programs take all of each disk but `left_bytes` and the reserve.
  void take_space(uint64_t left_bytes) {
    for (Host* host : cluster_.chunk()) {
      DiskImage& disk = host->disk_image();
      const uint64_t left = left_bytes + placement::reserved_bytes_for(
                                             placement::SpaceUse::kNewData, disk.capacity());
      disk.add_foreign_bytes(std::max(disk.space().free_bytes, left) - left);
    }
  }

  // If a put is refused beside garbage, then mere waiting must not make room for a larger put:
  // garbage yields to writers.
  Task<> fill_disks() {
    if (program_.tally["program_steps"] < 100 || std::exchange(has_filled_, true)) co_return;
    co_await program_.await_calm();
    // Idle append logs give their space back, too, but are no garbage until they are converted.
    co_await program_.env.sleep(8s);
    const auto end_fault = program_.run.errors.note_fault(FaultKind::kDiskFull);
    take_space(0);
    const uint64_t size = random_.between(1000, 4000);
    if (random_.chance(1, 2)) {
      co_await program_.demand(Oracle::kSpace, 60s, [this] {
        // Deleted garbage may free so much that the rest would get a longer grace again.
        take_space(cluster_.chunk().front()->disk_image().capacity() / 25);
        return find_garbage();
      });
    } else if (const auto put = co_await put_filler(size); !put && put.error().is(Code::kNoSpace)) {
      const auto status = co_await client_.cluster_status();
      co_await program_.env.sleep(10s);
      if (status && status->counters.garbage_bytes > 40'000 && co_await put_filler(size + 16'000))
        program_.report(Oracle::kSpace, "a put was refused while its space was coming back");
    }
    for (Host* host : cluster_.chunk()) host->disk_image().remove_foreign_bytes();
    co_await program_.env.sleep(2s);
    end_fault();
  }

  int64_t free_bytes() const {
    uint64_t sum = 0;
    for (Host* host : cluster_.chunk()) sum += host->disk_image().space().free_bytes;
    return static_cast<int64_t>(sum);
  }

  ProgramCall put_into(Files& files, uint64_t size, nodes::PutOptions options) {
    const std::string path = fmt::format("/full/{}", random_.next());
    const std::string bytes(make_bytes(size, random_.next()).text());
    nodes::MemorySource source(bytes);
    options.size = size;
    CO_TRY_VOID(co_await client_.put(path, source, options));
    files[path] = bytes;
    co_return Result<void>();
  }

  // Stores one large file, or small files that share a pack.
  ProgramCall store_victims(Files& files, bool are_small) {
    constexpr int64_t kCount = 10, kSize = 60'000;
    if (!are_small) co_return co_await put_into(files, limits::kMiB, {.pack = false});
    const int64_t before = free_bytes();
    while (files.size() < kCount) CO_TRY_VOID(co_await put_into(files, kSize, {}));
    co_await program_.env.sleep(9s);  // the pack is sealed and converted
    co_await program_.skip_time(30s);
    if (const int64_t held = before - free_bytes(); held > 3 * kCount * kSize)
      co_return fail(Code::kTooLarge, "after 42 s, ten small files still hold {} bytes", held);
    co_return Result<void>();
  }

  ProgramCall write_beside_garbage(Files& files, FullDiskWrite kind) {
    if (kind == FullDiskWrite::kIntoDeadBytes)
      co_return co_await put_into(files, random_.between(50'000, 150'000), {});
    // Like a gateway, the writer has less memory than a block needs.
    if (kind == FullDiskWrite::kStream)
      co_return co_await put_into(files, random_.between(300'000, 800'000),
                                  {.pack = false, .write_memory = 64 * limits::kKiB});
    if (kind == FullDiskWrite::kAppend) {
      CO_TRY(file, co_await client_.open_append("/full/log", {}));
      files["/full/log"] = program_.any_bytes() + '\n';
      co_return co_await ignore_answer(file->append(Buffer::copy(files["/full/log"])));
    }
    const Instant began = cluster_.now();
    const auto put = co_await put_into(files, random_.between(400'000, 800'000), {});
    if (put) co_return fail(Code::kInvalid, "full disks took a file");
    if (!put.error().is(Code::kNoSpace) || cluster_.now() > began + 10s)
      co_return fail(Code::kInvalid, "after {} ms: {}", to_ms(cluster_.now() - began), put.error());
    co_return Result<void>();
  }

  ProgramCall remove_and_write(FullDiskWrite kind) {
    CO_TRY_VOID(co_await client_.make_directory("/full", false, std::nullopt));
    Files files;
    if (kind != FullDiskWrite::kInVain)
      CO_TRY_VOID(co_await store_victims(files, kind == FullDiskWrite::kIntoDeadBytes));
    // A tenth of a disk leaves minutes of grace, but no space for an append block.
    take_space(kind == FullDiskWrite::kAppend ? 900 * limits::kKiB : 0);
    co_await program_.env.sleep(2s);
    // Some small files stay, so their pack gives space back only by compaction.
    for (size_t left = files.size() - files.size() * 2 / 5; left > 0; --left) {
      const std::string path = files.extract(files.begin()).key();
      CO_TRY_VOID(co_await client_.remove(path, false, true));
    }
    CO_TRY_VOID(co_await write_beside_garbage(files, kind));
    for (const auto& [path, bytes] : files) {
      nodes::MemorySink sink;
      CO_TRY_VOID(co_await client_.get(path, sink, {}));
      if (sink.bytes != bytes) co_return fail(Code::kCorrupt, "{} has other bytes", path);
    }
    co_return co_await ignore_answer(client_.remove("/full", true, true));
  }

  Task<Result<std::string>> find_old_garbage() {
    co_await program_.skip_time(21min);
    CO_TRY(status, co_await client_.cluster_status());
    const bool stays = status.counters.garbage_bytes + status.counters.append_blocks > 0;
    co_return std::string(stays ? "garbage or append logs stay for hours" : "");
  }

  // Older garbage goes first. Then a write must get the space of files that were just removed, and
  // be refused promptly if there are none.
  Task<> write_to_full_disks() {
    if (full_disk_writes_.empty()) co_return;
    const FullDiskWrite kind = program_.any_of(full_disk_writes_);
    full_disk_writes_.erase(kind);
    co_await program_.demand(Oracle::kSpace, 60s, [this] { return find_old_garbage(); });
    ++program_.tally["drill_disks_filled"];
    program_.env.log().info("write of kind {} to full disks", std::to_underlying(kind));
    if (const auto done = co_await remove_and_write(kind); !done)
      program_.report(Oracle::kSpace, "on full disks: " + done.error().message);
    for (Host* host : cluster_.chunk()) host->disk_image().remove_foreign_bytes();
    co_await program_.env.sleep(2s);
  }

  // Switches off as many servers as a file was promised to survive. Only a read of an open append
  // block may fail then, and no read may be short.
  Task<> read_in_outage() {
    const bool aims = program_.drill == Drill::kOpenBlock;
    if (outages_ == (aims ? 5 : 3)) co_return;
    co_await program_.await_calm();
    co_await program_.make_changes();
    std::string path = random_.chance(1, 20) ? program_.any_file() : "";
    for (const std::string& name : program_.tree.below(program_.top))
      if (program_.tree.find(name)->unsealed_bytes > 0) path = name;
    if (cluster_.now() < program_.calm_at) co_return;
    const auto status = co_await client_.cluster_status();
    if (!program_.tree.has_file(path) || !status || status->counters.blocks_below_full_width > 0 ||
        !co_await program_.compare("before an outage", program_.tree, path))
      co_return;
    const ProgramEntry file = *program_.tree.find(path);
    const auto is_log = [](const auto& block) { return block.log && !block.open_end(); };
    if (std::ranges::any_of(file.stored.blocks, is_log)) co_return;
    if (aims && file.unsealed_bytes == 0) co_return;
    ++outages_;
    // Inline bytes need no server at all.
    const bool is_inline =
        std::ranges::all_of(file.stored.blocks, &metadata::LocatedBlock::open_end) &&
        !file.modified;
    if (!aims)
      co_return co_await program_.without_servers(is_inline ? SIZE_MAX : file.losses,
                                                  read_range(path, file));
    // The primary is the first replica.
    std::vector<Host*> replicas;
    for (const metadata::LocatedShard& shard : file.stored.blocks.back().shards)
      replicas.push_back(cluster_.find(shard.name));
    while (replicas.size() > std::max(file.losses, 1U))
      replicas.erase(replicas.end() - static_cast<int>(random_.between(1, replicas.size() - 1)));
    ++program_.tally["drill_open_blocks_lost"];
    co_await program_.without_servers(file.losses, read_all_ways(path, file), replicas);
  }

  // A read to the end gives the sealed bytes, and then the records or an error.
  Task<> read_all_ways(std::string path, ProgramEntry file) {
    co_await read_range(path, file);
    nodes::MemorySink sink;
    bool has_ended = false;
    const nodes::OpenOptions options{.hold = random_.chance(1, 2), .accepts_unknown_end = true};
    if (random_.chance(1, 2))
      has_ended = (co_await client_.get(path, sink, {})).has_value();
    else if (const auto opened = co_await client_.open(path, options))
      has_ended = (co_await (*opened)->read(0, (*opened)->length(), sink)).has_value();
    if (!file.bytes.starts_with(sink.bytes) ||
        sink.bytes.size() < file.bytes.size() - (has_ended ? 0 : file.unsealed_bytes))
      program_.report(Oracle::kDurability, fmt::format("in an outage, {} gives {} of its {} bytes",
                                                       path, sink.bytes.size(), file.bytes.size()));
  }

  Task<> read_range(std::string path, ProgramEntry file) {
    const uint64_t sealed = file.bytes.size() - file.unsealed_bytes;
    nodes::GetOptions range{.offset = random_.below(sealed + 1)};
    if (range.offset < sealed && random_.chance(3, 4)) range.length = sealed - range.offset;
    nodes::MemorySink sink;
    const Instant began = cluster_.now();
    const auto got = co_await client_.get(path, sink, range);
    if (range.length != UINT64_MAX && cluster_.now() > began + 5s)
      program_.report(Oracle::kDurability, "a read of the sealed bytes of " + path + " waits");
    if (got ? sink.bytes != file.bytes.substr(range.offset, range.length)
            : file.modified || range.length != UINT64_MAX)
      program_.report(Oracle::kDurability, fmt::format("in an outage, a read of {} gives {}", path,
                                                       got ? "other bytes" : got.error().message));
  }

  Program& program_;
  nodes::Client& client_ = program_.client;
  Cluster& cluster_ = program_.cluster;
  Random& random_ = program_.random;
  const size_t machines_ = program_.shared_machines.size();  // 0: one for each server
  const bool sets_all_clocks_ = program_.has_one_machine || random_.chance(1, 2);
  bool has_filled_ = false;
  std::set<FullDiskWrite> full_disk_writes_{FullDiskWrite::kIntoDeadBytes, FullDiskWrite::kStream,
                                            FullDiskWrite::kAppend,
                                            FullDiskWrite::kInVain};  // still to come
  int outages_ = 0;
  Duration common_error_{};
  Host* const wrong_machine_ = program_.any_of(std::array{cluster_.leader(), cluster_.leader(),
                                                          program_.any_of(cluster_.chunk()),
                                                          &cluster_.world().host("program")});
};

}  // namespace

std::unique_ptr<StepFamily> machine_steps(Program& program) {
  return std::make_unique<MachineSteps>(program);
}

}  // namespace dogfs::sim
