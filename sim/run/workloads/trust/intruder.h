#pragma once
// Intruder: a process that sends forbidden requests, and writes each request into the TrustHistory
// (sim/check/trust/access_attempts.h). It makes one attempt after the other, once the cluster has a
// certificate authority. An attempt is a script; the identities and connections that it makes end
// with it.
//
// The process itself has the root key, so an attempt can do its setup as an admin. Faults may fail
// any step; the attempt then simply ends. It cleans up anything that would burden the cluster.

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

struct Intrusion {
  Task<> (*make)(Intruder& intruder);
  uint32_t weight = 1;
  bool in_any_mode = false;  // also before credentials are required
};
// Each list of attempts is defined in the source file of the same name.
std::vector<Intrusion> certificate_attempts();
std::vector<Intrusion> guard_attempts();
std::vector<Intrusion> impostor_attempts();
std::vector<Intrusion> token_attempts();
std::vector<Intrusion> user_attempts();
std::vector<Intrusion> relay_attempts();
std::vector<Intrusion> capability_attempts();
// Returns the attempts of all the lists above.
std::vector<Intrusion> intrusions();
// Revocation attempts wait for time to pass, so they run in a separate process.
std::vector<Intrusion> revocation_attempts();

// The state that all intruders of a run share.
struct IntruderContext {
  World& world;
  Cluster& cluster;
  const SecurityOperator& security;
  std::function<const metadata::StateMachine&()> metadata;  // returns the committed metadata
  ErrorJudge* errors;                                       // may be null
  std::vector<SecurityOperator::StolenCredentials>
      decoys{};                  // revoked or removed server credentials, oldest first
  std::set<std::string> done{};  // the once-per-run steps that have been performed
};

class Intruder {
 public:
  static constexpr Duration kCallLimit = 2s;
  static constexpr Duration kPause = 300ms;  // the wait before a step is retried

  Intruder(Env& env, const Host& host, IntruderContext& scene);
  // Makes attempts, with pauses of up to twice `pause`, until `*stop` is set.
  Task<> run(std::vector<Intrusion> attempts, Duration pause, const bool* stop);

  Env& env() { return env_; }
  const Host& host() const { return host_; }
  Random& random() { return env_.random(); }
  IntruderContext& scene() { return scene_; }
  // These clients use the root key.
  nodes::Client& root() { return root_; }
  nodes::SecurityAdmin& security() { return security_; }
  nodes::GroupAdmin& group() { return group_; }

  // These act under another identity. A null `trust` means no key and no TLS.
  Env& env_as(std::shared_ptr<trust::Trust> trust);
  rpc::Client& rpc_as(std::shared_ptr<trust::Trust> trust, rpc::Identity identity = {});
  nodes::Client& client_as(std::shared_ptr<trust::Trust> trust);
  // Creates the user, once in a run, with this access policy (JSON; empty: none).
  Task<Result<std::shared_ptr<trust::Trust>>> user(std::string name, std::string policy);
  // Returns an identity that presents this key and chain, and trusts the cluster's servers.
  std::shared_ptr<trust::Trust> trust_presenting(const crypto::Key& seed,
                                                 std::vector<std::string> chain);
  // Returns the presumably valid credentials of a server with this role, or null if there are none.
  const SecurityOperator::StolenCredentials* steal(trust::Role role);
  // Objects from keep() and tasks from spawn() live until the current attempt ends.
  template <class T, class... Args>
  T& keep(Args&&... args) {
    auto made = std::make_shared<T>(std::forward<Args>(args)...);
    kept_.push_back(made);
    return *made;
  }
  void spawn(Task<> task) { children_->spawn(std::move(task)); }

  Host& any_server(trust::Role role);
  // Whether the server was reported to hold that trust state version, and to require credentials.
  bool knows(const Host& server, uint64_t version = 0) const;
  // Sends a raw request to the metadata leader, and returns the body of its reply.
  Task<Result<Buffer>> ask_leader(rpc::Client& rpc, rpc::Method method, Buffer message);
  // Calls with an empty message. Any answer of the handler, also an error, counts as served.
  Task<> probe(AccessAttempt access_attempt, rpc::Client& rpc, Host& server, rpc::Method method);
  // Makes the request and records it: a value is "served", kDenied is "denied".
  template <class T>
  Task<Result<T>> record_attempt(AccessAttempt access_attempt, Task<Result<T>> request) {
    access_attempt.began = now();
    auto result = co_await std::move(request);
    record(std::move(access_attempt), result ? nullptr : &result.error());
    co_return result;
  }

 private:
  Task<> make_attempts(std::vector<Intrusion> kinds, Duration pause, const bool* stop);
  Instant now() const;
  void record(AccessAttempt access_attempt, const Error* error);

  Env& env_;
  const Host& host_;
  IntruderContext& scene_;
  nodes::Client root_;
  nodes::SecurityAdmin security_;
  nodes::GroupAdmin group_;
  struct Kept : std::vector<std::shared_ptr<void>> {
    ~Kept() { release(); }
    void release() {  // destroys in reverse order of creation
      while (!empty()) pop_back();
    }
  } kept_;
  Nursery* children_ = nullptr;  // owns the tasks of the current attempt
};

}  // namespace dogfs::sim
