#include "nodes/client/lease/lease.h"

#include <algorithm>
#include <utility>

#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kAbandonLimit = waits::kAnswer;

Task<> abandon_unawaited(Session session, metadata::AbandonUpload request) {
  co_await session.execute(request);
}

}  // namespace

Lease::~Lease() {
  if (!ended_ && background_ != nullptr)
    background_->spawn(abandon_unawaited(session_, {id_, epoch_}));
}

void Lease::keep(std::function<void()> on_failure) {
  renewals_ = std::make_shared<Renewals>(*this, std::move(on_failure));
  renew_at(env_.now() + renew_every_);
}

void Lease::renew_at(Instant when) {
  renewals_->next.emplace(env_, when, [this] {
    if (background_ != nullptr)
      background_->spawn(renew(renewals_, session_, {id_, epoch_}, env_.now()));
  });
}

// The next renewal waits for this renewal, so that requests do not pile up during an outage.
Task<> Lease::renew(std::weak_ptr<Renewals> renewals, Session session, metadata::RenewLease request,
                    Instant asked) {
  const auto renewed = co_await session.execute(request);
  const auto kept = renewals.lock();
  if (!kept) co_return;
  kept->lease.renew_at(std::max(asked + kept->lease.renew_every_, kept->lease.env_.now()));
  if (!renewed && kept->on_failure) kept->on_failure();
}

void Lease::hand_over() {
  renewals_.reset();
  ended_ = true;
}

Task<> Lease::abandon() {
  if (ended_) co_return;
  renewals_.reset();
  Session brief = session_.with_limit(kAbandonLimit);
  co_await brief.execute(metadata::AbandonUpload{id_, epoch_});
  ended_ = true;
}

}  // namespace dogfs::nodes
