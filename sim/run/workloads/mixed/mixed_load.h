#pragma once
// MixedLoad: native, S3 and mounted clients on the same files, their gateway, and the operator who
// changes the settings and audits the files in the end (README.md). With real servers it cannot
// inspect the metadata.

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "sim/run/cluster/operator_clients.h"
#include "sim/run/workloads/mixed/interface.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {

class MixedLoad final : public WorkloadRun {
 public:
  explicit MixedLoad(const RunContext& run);

  void start() override;
  bool started() const override { return started_; }
  void stop() override { stopping_ = true; }
  void verify() override { verifying_ = true; }
  bool verified() override { return verified_; }
  void find_violations(const RunEvidence& evidence) override;
  void count(Tally& tally) const override;

 private:
  void add_clients(Machines::Part part, mixed::ClientKind via);
  Task<> gateway_main(Env& env);
  Task<> client_main(Env& env, std::string name, mixed::ClientKind via);
  Task<> keep_mounted(OperatorClients clients, std::string name);
  Task<> keep_acting(Env& env, std::string name, mixed::ClientKind via,
                     std::unique_ptr<mixed::Interface> interface);
  Task<> run_operator(OperatorClients clients);
  Task<> audit(Env& env);

  mixed::GroupTables committed_rows() const;
  bool is_over() const { return stopping_ || run_.machines.now() >= Instant(load_.until); }

  const RunContext& run_;
  const Mixed& load_;
  mixed::Workspaces workspaces_;
  std::string gateway_;
  std::vector<std::string> clients_;
  std::set<std::string> finished_;
  bool started_ = false;
  bool stopping_ = false;
  bool verifying_ = false;
  bool verified_ = false;
};

}  // namespace dogfs::sim
