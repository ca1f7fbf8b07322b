#pragma once
// TrustLoad: what a secure run adds to an open run: the security operator, the intruders, and their
// verdict. Owned by the run; in an open cluster it only replaces the root key.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "sim/check/trust/trials.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::metadata {
class StateMachine;
}

namespace dogfs::sim {

class RootKeyLoad;
class SecurityOperator;
struct Scene;

class TrustLoad final : public WorkloadRun {
 public:
  // `metadata` gives the metadata as far as they are committed.
  TrustLoad(World& world, Cluster& cluster, Violations& violations, const Guarding& guarding,
            std::function<const metadata::StateMachine&()> metadata);
  explicit TrustLoad(const RunContext& run);
  ~TrustLoad() override;

  // New servers get tokens from now on, and the user of ordinary clients is created.
  void set_up() override;
  bool is_set_up() const override { return set_up_; }
  // Changes of trust and intrusions begin.
  void faults_begin() override;
  void faults_end() override;
  // Intruders end after the attempt that they are in.
  void stop() override;
  bool ended() const override;
  // Somebody is still locked out.
  std::optional<Violation> unsettled() const override;

  void judge(const RunEvidence& evidence) override;
  void count(Tally& tally) const override;

 private:
  Task<> create_worker(Env& env);
  Task<> intrude(Env& env, Host& host);

  World& world_;
  Cluster& cluster_;
  Violations& violations_;
  const Guarding guarding_;
  std::unique_ptr<SecurityOperator> operator_;
  std::unique_ptr<Scene> scene_;
  std::unique_ptr<RootKeyLoad> root_keys_;  // null: nothing is changed in this run
  std::vector<Host*> intruders_;
  size_t running_ = 0;
  bool set_up_ = false;
  bool stopping_ = false;
};

}  // namespace dogfs::sim
