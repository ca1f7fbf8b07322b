#include "nodes/client/lease/file_pin.h"

#include "core/base/mutation.h"
#include "core/env/deadline.h"
#include "core/env/env.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kShortRead = 200ms;
constexpr Duration kRenewPinEvery = 10s;
constexpr Duration kPinLimit = 2s;

}  // namespace

Task<Result<void>> FilePin::take(Duration limit) {
  auto pinned =
      co_await within(env_, limit, session_.execute_for<metadata::UploadStarted>(request_));
  // A pin of unknown outcome expires.
  if (!pinned && (pinned.error().is(Code::kDeadline) || pinned.error().is(Code::kUnknown)))
    pinned.error().code = Code::kUnavailable;
  if (!pinned) co_return fail(pinned.error().in("cannot pin the file"));
  lease_ = pinned->value;
  co_return Result<void>();
}

Task<Result<void>> FilePin::try_to_take() {
  auto pinned = co_await take(kPinLimit);
  co_return !pinned && pinned.error().is(Code::kNotFound) ? pinned : Result<void>();
}

// A second pin would make up for a lease that has expired.
Task<bool> FilePin::renew() {
  if (lease_ && co_await session_.execute(metadata::RenewLease{lease_->file, lease_->epoch}))
    co_return true;
  co_return (co_await try_to_take()).has_value();
}

Task<> FilePin::keep() {
  co_await env_.sleep(taken() ? kRenewPinEvery : kShortRead);
  while (co_await renew()) co_await env_.sleep(kRenewPinEvery);
}

Task<> FilePin::keep_until(std::shared_ptr<FilePin> pin, std::shared_ptr<Event> closed) {
  while (!co_await closed->wait_for(kRenewPinEvery)) {
    if (MUTANT("M476")) continue;  // the pin of an open file is never renewed
    if (!co_await pin->renew()) co_return;
  }
  co_await pin->release();
}

Task<> FilePin::release() {
  if (!lease_) co_return;
  co_await within(env_, kPinLimit,
                  session_.execute(metadata::AbandonUpload{lease_->file, lease_->epoch}));
}

}  // namespace dogfs::nodes
