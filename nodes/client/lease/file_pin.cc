#include "nodes/client/lease/file_pin.h"

#include "core/base/outcome.h"
#include "core/env/env.h"
#include "core/env/nursery.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kShortRead = 200ms;
constexpr Duration kPinLimit = waits::kAnswer;

Task<> until_closed(std::shared_ptr<Event> closed) { co_await closed->wait(); }

}  // namespace

Task<Result<void>> FilePin::take(Duration limit) {
  Session limited = session_.with_limit(limit);
  auto pinned = co_await limited.execute_for<metadata::UploadStarted>(request_);
  // If the request's outcome is unknown, report a failure: a stray pin expires by itself.
  if (!pinned) co_return fail(without_doubt(pinned.error()).in("cannot pin the file"));
  lease_.emplace(parts_, pinned->value.file, pinned->value.epoch);
  lease_->keep([this] { outcome_unknown_.notify(); });
  co_return Result<void>();
}

Task<Result<void>> FilePin::try_to_take() {
  auto pinned = co_await take(kPinLimit);
  co_return !pinned && pinned.error().is(Code::kNotFound) ? pinned : Result<void>();
}

Task<> FilePin::keep() { return keep_from(parts_.env.now() + kShortRead); }

Task<> FilePin::keep_from(Instant due) {
  for (;; due = parts_.env.now() + parts_.renew_every) {
    if (taken())
      co_await outcome_unknown_.wait();
    else
      co_await parts_.env.sleep_until(due);
    if (!co_await try_to_take()) co_return;
  }
}

Task<> FilePin::keep_until(std::shared_ptr<FilePin> pin, std::shared_ptr<Event> closed) {
  co_await nursery(pin->parts_.env, [&](Nursery& children) {
    children.spawn(pin->keep());
    return until_closed(closed);
  });
  co_await pin->release();
}

Task<> FilePin::release() {
  if (lease_) co_await lease_->abandon();
}

}  // namespace dogfs::nodes
