#include "nodes/client/file_hold.h"

#include "core/env/deadline.h"
#include "core/env/env.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kShortRead = 200ms;
constexpr Duration kRenewHoldEvery = 10s;
constexpr Duration kHoldLimit = 2s;

}  // namespace

Task<Result<void>> FileHold::take(Duration limit) {
  auto held = co_await within(env_, limit, session_.execute_for<metadata::UploadStarted>(request_));
  // A hold of unknown outcome expires.
  if (!held && (held.error().is(Code::kDeadline) || held.error().is(Code::kUnknown)))
    held.error().code = Code::kUnavailable;
  if (!held) co_return fail(held.error().in("cannot hold the file"));
  lease_ = held->value;
  co_return Result<void>();
}

Task<Result<void>> FileHold::try_to_take() {
  auto held = co_await take(kHoldLimit);
  co_return !held && held.error().is(Code::kNotFound) ? held : Result<void>();
}

// A second hold would make up for a lease that has expired.
Task<bool> FileHold::renew() {
  if (lease_ && co_await session_.execute(metadata::RenewLease{lease_->file, lease_->epoch}))
    co_return true;
  co_return (co_await try_to_take()).has_value();
}

Task<> FileHold::keep() {
  co_await env_.sleep(kShortRead);
  while (co_await renew()) co_await env_.sleep(kRenewHoldEvery);
}

Task<> FileHold::keep_until(std::shared_ptr<FileHold> hold, std::shared_ptr<Event> closed) {
  while (!co_await closed->wait_for(kRenewHoldEvery))
    if (!co_await hold->renew()) co_return;
  co_await hold->release();
}

Task<> FileHold::release() {
  if (!lease_) co_return;
  co_await within(env_, kHoldLimit,
                  session_.execute(metadata::AbandonUpload{lease_->file, lease_->epoch}));
}

}  // namespace dogfs::nodes
