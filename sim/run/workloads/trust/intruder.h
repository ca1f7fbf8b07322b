#pragma once
// Intruder: a process that tries what it may not, and writes each request into the history of trust
// (sim/check/trust/trials.h). It makes one attempt after the other, once proofs are required. An
// attempt is a script; the identities and connections that it makes end with it.
//
// The process itself has the root key, so an attempt can prepare its scene as an admin. Faults may
// fail any step; the attempt then simply ends. Whatever would burden the cluster, it cleans up.

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/env/nursery.h"
#include "core/rpc/client.h"
#include "nodes/client/group_admin.h"
#include "sim/run/workloads/trust/security_operator.h"

namespace dogfs::sim {

class Intruder;

struct Attempt {
  Task<> (*make)(Intruder& intruder);
  uint32_t weight = 1;
};
// Each in a file of its name.
std::vector<Attempt> certificate_attempts();
std::vector<Attempt> impostor_attempts();
std::vector<Attempt> token_attempts();
std::vector<Attempt> user_attempts();
std::vector<Attempt> relay_attempts();
std::vector<Attempt> capability_attempts();
// All of those.
std::vector<Attempt> intrusions();
// They wait for clocks, so they get a process of their own.
std::vector<Attempt> revocation_attempts();

// What the intruders of a run know.
struct Scene {
  World& world;
  Cluster& cluster;
  const SecurityOperator& security;
  std::function<const metadata::StateMachine&()> metadata;  // as far as they are committed
  std::vector<SecurityOperator::Loot>
      decoys{};                  // that were revoked or removed, the last at the end
  std::set<std::string> done{};  // what attempts do once in a run
};

class Intruder {
 public:
  static constexpr Duration kCallLimit = 2s;
  static constexpr Duration kPause = 300ms;  // before a step is repeated

  Intruder(Env& env, const Host& host, Scene& scene);
  // Until `*stop`, with pauses up to twice as long.
  Task<> run(std::vector<Attempt> attempts, Duration pause, const bool* stop);

  Env& env() { return env_; }
  const Host& host() const { return host_; }
  Random& random() { return env_.random(); }
  Scene& scene() { return scene_; }
  // With the root key.
  nodes::Client& root() { return root_; }
  nodes::SecurityAdmin& security() { return security_; }
  nodes::GroupAdmin& group() { return group_; }

  // --- Identities. Null: no key and no TLS. ---
  Env& env_as(std::shared_ptr<trust::Trust> trust);
  rpc::Client& rpc_as(std::shared_ptr<trust::Trust> trust, rpc::Identity identity = {});
  nodes::Client& client_as(std::shared_ptr<trust::Trust> trust);
  // Creates the user, once in a run, with this access policy (JSON; empty: none).
  Task<Result<std::shared_ptr<trust::Trust>>> user(std::string name, std::string policy);
  // Shows this key and chain, and believes the cluster's servers.
  std::shared_ptr<trust::Trust> showing(const crypto::Key& seed, std::vector<std::string> chain);
  // Credentials of a server that are valid as far as is known; null if there are none.
  const SecurityOperator::Loot* steal(trust::Role role);
  // Lives, or runs, until the attempt ends.
  template <class T, class... Args>
  T& keep(Args&&... args) {
    auto made = std::make_shared<T>(std::forward<Args>(args)...);
    kept_.push_back(made);
    return *made;
  }
  void spawn(Task<> task) { children_->spawn(std::move(task)); }

  // --- Requests ---
  Host& any_server(trust::Role role);
  // Whether the server was reported to hold that version, and to require proofs.
  bool knows(const Host& server, uint64_t version = 0) const;
  // The body of the leader's answer.
  Task<Result<Buffer>> ask_leader(rpc::Client& rpc, rpc::Method method, Buffer message);
  // Calls with an empty message. Any answer of the handler, also an error, counts as served.
  Task<> probe(Trial trial, rpc::Client& rpc, Host& server, rpc::Method method);
  // Makes the request and records it: a value is "served", kDenied is "denied".
  template <class T>
  Task<Result<T>> judge(Trial trial, Task<Result<T>> request) {
    trial.began = now();
    auto result = co_await std::move(request);
    record(std::move(trial), result ? nullptr : &result.error());
    co_return result;
  }

 private:
  Task<> make_attempts(std::vector<Attempt> kinds, Duration pause, const bool* stop);
  Instant now() const;
  void record(Trial trial, const Error* error);

  Env& env_;
  const Host& host_;
  Scene& scene_;
  nodes::Client root_;
  nodes::SecurityAdmin security_;
  nodes::GroupAdmin group_;
  struct Kept : std::vector<std::shared_ptr<void>> {
    ~Kept() { release(); }
    void release() {  // the last first
      while (!empty()) pop_back();
    }
  } kept_;
  Nursery* children_ = nullptr;  // of the attempt under way
};

}  // namespace dogfs::sim
