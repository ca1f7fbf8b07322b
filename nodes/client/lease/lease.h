#pragma once
// Lease: a client's side of one lease of any kind (core/namespace/api/leases.h), from the answer
// that granted it until it is abandoned or handed over. If it is destroyed before either, as by a
// cancellation, it is abandoned in the background. A lease whose end the cluster does not hear
// expires. The Client outlives it; one thread.

#include <functional>
#include <memory>
#include <optional>

#include "core/env/alarm.h"
#include "core/env/nursery.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {

struct LeaseParts {
  Env& env;
  const Session& session;      // a lease uses its own copy, so last_position() is unaffected
  Nursery* const& background;  // owned by Client::run(); null while that is not running
  Duration renew_every;
};

class Lease {
 public:
  Lease(const LeaseParts& parts, metadata::FileHandle id, Epoch epoch)
      : env_(parts.env),
        background_(parts.background),
        renew_every_(parts.renew_every),
        session_(parts.session, {}),
        id_(id),
        epoch_(epoch) {}
  ~Lease();
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;

  metadata::FileHandle id() const { return id_; }
  Epoch epoch() const { return epoch_; }

  // Renews the lease in the background until it ends. No task starts before the first renewal. Call
  // it once; `on_failure` is called for each renewal that the cluster did not confirm.
  void keep(std::function<void()> on_failure = {});
  // Call when a log entry has, or may have, ended the lease and taken over its blocks.
  void hand_over();
  // Ends the lease, and waits a short time for the cluster. Does nothing once the lease has ended.
  Task<> abandon();

 private:
  struct Renewals {
    Lease& lease;
    std::function<void()> on_failure;
    std::optional<Alarm> next = {};
  };

  void renew_at(Instant when);
  static Task<> renew(std::weak_ptr<Renewals> renewals, Session session,
                      metadata::RenewLease request, Instant asked);

  Env& env_;
  Nursery* const& background_;
  const Duration renew_every_;
  Session session_;
  const metadata::FileHandle id_;
  const Epoch epoch_;
  std::shared_ptr<Renewals> renewals_;  // a renewal in flight may outlive the lease
  bool ended_ = false;
};

}  // namespace dogfs::nodes
