#include "nodes/client/file_hold.h"

#include "core/env/deadline.h"
#include "core/env/env.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kShortRead = 200ms;
constexpr Duration kRenewHoldEvery = 10s;
constexpr Duration kHoldLimit = 2s;

}  // namespace

Task<Result<void>> FileHold::take() {
  auto held = co_await within(
      env_, kHoldLimit, session_.execute_for<metadata::UploadStarted>(metadata::HoldFile{file_}));
  if (held) lease_ = held->value;
  if (!held && held.error().is(Code::kNotFound)) co_return fail(held.error());
  co_return Result<void>();
}

// A second hold would make up for a lease that has expired.
Task<> FileHold::keep() {
  for (co_await env_.sleep(kShortRead);; co_await env_.sleep(kRenewHoldEvery)) {
    if (lease_ && co_await session_.execute(metadata::RenewLease{lease_->file, lease_->epoch}))
      continue;
    if (!co_await take()) co_return;
  }
}

Task<> FileHold::release() {
  if (!lease_) co_return;
  co_await within(env_, kHoldLimit,
                  session_.execute(metadata::AbandonUpload{lease_->file, lease_->epoch}));
}

}  // namespace dogfs::nodes
