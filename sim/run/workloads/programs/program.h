#pragma once
// Program: a generated sequence of native calls, and the model that says what they must do
// (README.md). Families of steps draw the calls. This class picks steps and paths, cuts calls off,
// judges their outcomes, and compares trees. Lives in an operator's process; one thread.

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "nodes/client/client.h"
#include "sim/check/programs/program_tree.h"
#include "sim/run/cluster/operator_clients.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {

class BackupSite;

using ProgramCall = Task<Result<void>>;

template <class Value>
ProgramCall ignore_answer(Task<Result<Value>> call) {
  CO_TRY_VOID(co_await std::move(call));
  co_return Result<void>();
}

// The outcomes that the model allows for a call.
struct Prediction {
  std::string text;  // names the call in traces and violations
  ExpectedCodes refusals = {};
  bool must_fail = false;
  bool has_inner_steps = false;  // other steps run during the call, so it is not cut off
  bool is_long = false;          // many requests: crashes strike often, and evenly over its time

  void may_fail_if(bool condition, ExpectedCodes codes) {
    if (condition) refusals.add(codes);
  }
  void fails_if(bool condition, ExpectedCodes codes) {
    may_fail_if(condition, codes);
    must_fail = must_fail || condition;
  }
};

// kFailed: a fault has kept an atomic call from taking effect.
enum class CallEnd : uint8_t { kDone, kRefused, kFailed, kInDoubt };

// Related steps, and the promises that they have collected. The constructor adds the steps.
class StepFamily {
 public:
  virtual ~StepFamily() = default;
  // Checks every remaining promise in the healed cluster.
  virtual Task<> finish() { co_return; }
};

class Program {
 public:
  // Without RunContext::simulation the program has the cluster to itself, and makes its own faults.
  Program(OperatorClients clients, const RunContext& context, Tally& figures);

  // Takes steps until `is_over`, checks all promises, and removes its files.
  Task<> perform(Duration pause, std::function<bool()> is_over);

  // kChange: a short change of the tree, which may also come in the middle of another step.
  enum class StepKind : uint8_t { kChange, kOther };
  void add_step(uint64_t weight, std::function<Task<>()> step, StepKind kind = StepKind::kOther);
  // Adds a step, or more weight for a step, only if the program runs as that drill.
  void favour(Drill in, uint64_t weight, std::function<Task<>()> step,
              StepKind kind = StepKind::kOther);
  Task<> make_changes();

  template <class Range>
  auto any_of(const Range& range) {
    return *std::next(std::begin(range), static_cast<ptrdiff_t>(random.below(std::size(range))));
  }
  // These mostly give a fitting path, prefer recent paths, and sometimes give any other path.
  std::string any_file();
  std::string any_directory();
  std::string any_entry();
  std::string any_target();
  // A storage policy that fits the cluster, and survives the faults of the run.
  placement::Policy any_policy();
  std::string any_bytes();
  // An owner, a group, a mode and labels; in some programs also ACLs and security attributes.
  metadata::InodeAttributes any_attributes(bool of_directory);
  // The true time in seconds, whatever the program's own clock says.
  int64_t now() const {
    return cluster.world().wall_start().seconds() + cluster.now().time_since_epoch() / 1s;
  }
  // Reports a date that is not between `began` and now, unless most clocks may be wrong.
  void check_date(const std::string& subject, WallTime date, int64_t began);

  ProgramCall execute(metadata::Operation operation);
  // Makes a call, perhaps amid a crash, and judges its outcome. Returns kInDoubt only when no
  // request of the call can arrive any more.
  Task<CallEnd> attempt(Prediction prediction, ProgramCall call);
  // Attempts an atomic call that turns the tree into `after`, and reads `path` back.
  Task<bool> change(Prediction prediction, ProgramTree after, std::string path, ProgramCall call);
  // The second half of change(), for a call that has ended.
  Task<bool> conclude(Prediction prediction, ProgramTree after, std::string path, CallEnd end);
  // Repeats a call that is safe to repeat. False: the program has to end.
  Task<bool> insist(std::function<ProgramCall()> call);
  // Reports the flaw that `look` finds, unless it goes away in time. "": there is no flaw.
  Task<> demand(Oracle oracle, Duration limit, std::function<Task<Result<std::string>>()> look);
  // Waits until no fault and no hold-up is left.
  Task<> await_calm();
  // Cuts the power of the servers after `delay`, for `time`. Only for a program that is alone.
  void cut_power(const std::vector<Host*>& victims, Duration delay, Duration time);
  // Moves all clocks on. Only for a program that is alone.
  Task<> skip_time(Duration time);
  // Does the work while so many chunk servers are switched off: drawn from `victims`, or else from
  // all. Only for a program that is alone.
  Task<> without_servers(size_t count, Task<> work, std::vector<Host*> victims = {});

  ProgramCall read(std::string path, metadata::SnapshotNumber snapshot, ProgramTree& found,
                   bool with_bytes = true);
  // Reads `path`, compares it with `promised`, and lets that model learn the cluster's choices.
  Task<bool> compare(std::string occasion, ProgramTree& promised, std::string path,
                     metadata::SnapshotNumber snapshot = 0);
  // The promises of a snapshot or a backup that is taken now.
  ProgramTree saved_tree() const;
  void report(Oracle oracle, const std::string& text);
  bool has_ended() const { return has_lost_data_ || !run.violations.empty(); }

  const RunContext& run;
  const OperatorClients clients;
  Env& env = clients.env;
  nodes::Client& client = clients.client;
  Cluster& cluster = *run.machines.simulated();
  Tally& tally;
  Random random = run.machines.random("program", 0);
  const bool is_alone = run.simulation == nullptr;
  const Drill drill = is_alone ? run.scenario.drill : Drill::kNone;
  const std::string top;
  ProgramTree tree;
  std::vector<std::string> recent;  // the paths that steps prefer
  uint32_t cluster_version = 0;
  bool has_inodes = false;  // links and writes in place are enabled
  const bool has_acls = is_alone && random.chance(1, 2);
  const bool has_encryption = is_alone && random.chance(1, 3);
  bool has_one_machine = false;                     // all servers have one host in their addresses
  std::vector<std::vector<Host*>> shared_machines;  // their servers; empty: no machine is shared
  bool clocks_are_wrong = false;
  bool clocks_were_wrong = false;
  int wrong_clock_periods = 0;  // times that the cluster has trusted wrong clocks
  std::set<InodeId> written;    // the files whose bytes a call may have changed
  std::map<InodeId, metadata::InodeAttributes> last_attributes;  // also of removed files
  std::unique_ptr<nodes::Client> neighbour;  // a user's client; only if the program is alone
  // Each tries to delete everything of its family that a date protects.
  std::vector<std::function<Task<>()>> early_deletions;
  BackupSite* backups = nullptr;
  Instant calm_at;

 private:
  struct WeightedStep {
    uint64_t weight = 0;
    std::function<Task<>()> take;
    StepKind kind = StepKind::kOther;
  };

  Task<> take_steps(Nursery& servers, Duration pause, std::function<bool()> is_over);
  Task<> take_step(bool only_changes);
  ProgramCall set_up();
  std::string any_path(bool (*fits)(const ProgramEntry&));

  void predict_quotas(Prediction& prediction, const ProgramTree& after,
                      const std::string& path) const;

  std::vector<std::unique_ptr<StepFamily>> families_;
  std::vector<WeightedStep> steps_;
  int calls_in_flight_ = 0;
  Duration long_call_time_ = 50ms;  // of the last long call that succeeded
  bool is_finishing_ = false;
  bool has_lost_data_ = false;  // in a scenario that allows it
};

metadata::Asker program_neighbour();
// The neighbour must be able to read the file exactly if the rights in `tree` allow it.
Task<> check_neighbours_read(Program& program, ProgramTree& tree, std::string path,
                             metadata::SnapshotNumber snapshot);

std::unique_ptr<StepFamily> neighbour_steps(Program& program);
std::unique_ptr<StepFamily> file_steps(Program& program);
std::unique_ptr<StepFamily> name_steps(Program& program);
std::unique_ptr<StepFamily> snapshot_steps(Program& program);
std::unique_ptr<StepFamily> schedule_steps(Program& program);
std::unique_ptr<StepFamily> backup_steps(Program& program, Nursery& servers);
std::unique_ptr<StepFamily> rewriter_steps(Program& program);
std::unique_ptr<StepFamily> retention_steps(Program& program);
std::unique_ptr<StepFamily> machine_steps(Program& program);

}  // namespace dogfs::sim
