#pragma once
// TrustLoad: what a secure run adds to an open run: the security operator, the intruders, and their
// verdict. Owned by the run; in an open cluster it only replaces the root key.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "sim/check/trust/trials.h"
#include "sim/run/cluster/cluster.h"

namespace dogfs::metadata {
class StateMachine;
}

namespace dogfs::sim {

class RootKeyLoad;
class SecurityOperator;
struct Scene;

class TrustLoad {
 public:
  // `metadata` gives the metadata as far as they are committed.
  TrustLoad(World& world, Cluster& cluster, const Guarding& guarding,
            std::function<const metadata::StateMachine&()> metadata);
  ~TrustLoad();
  TrustLoad(const TrustLoad&) = delete;
  TrustLoad& operator=(const TrustLoad&) = delete;

  // New servers get tokens from now on, and the user of ordinary clients is created.
  void set_up();
  bool is_set_up() const { return set_up_; }
  // Changes of trust and intrusions begin.
  void start();
  void heal();
  // Intruders end after the attempt that they are in.
  void stop();
  bool ended() const;
  // Who is still locked out; empty: nobody.
  std::string unsettled() const;

  // `history` is that of the ordinary clients.
  void judge(const History& history, Violations& violations) const;
  void count(Tally& tally) const;

 private:
  Task<> create_worker(Env& env);
  Task<> intrude(Env& env, Host& host);

  World& world_;
  Cluster& cluster_;
  const Guarding guarding_;
  std::unique_ptr<SecurityOperator> operator_;
  std::unique_ptr<Scene> scene_;
  std::unique_ptr<RootKeyLoad> root_keys_;  // null: nothing is changed in this run
  std::vector<Host*> intruders_;
  size_t running_ = 0;
  bool set_up_ = false;
  bool stopping_ = false;
  Instant healed_ = kNever;
};

}  // namespace dogfs::sim
