#include "nodes/backup/store/store_lock.h"

#include <algorithm>

#include <fmt/format.h>

#include "core/base/backoff.h"
#include "core/namespace/api/path.h"

namespace dogfs::backup {
namespace {

constexpr int kRenewalsPerSilence = 8;
constexpr int kLockAttemptsMax = 5;
constexpr std::string_view kHeldStem = "locks/held-";

std::string mark_of_broken(const std::string& lock) {
  return "locks/broken-" + lock.substr(kHeldStem.size());
}

}  // namespace

Task<Result<std::vector<std::string>>> StoreLock::held_locks() {
  CO_TRY(objects, co_await repository_.list("locks"));
  std::vector<std::string> held;
  for (const StoredObject& object : objects)
    if (object.bytes > 0 && object.name.starts_with(kHeldStem) &&
        !std::ranges::binary_search(objects, mark_of_broken(object.name), {}, &StoredObject::name))
      held.push_back(object.name);
  co_return held;
}

Task<Result<void>> StoreLock::break_if_abandoned(std::string other) {
  const Duration silence = repository_.options().lock_silence;
  constexpr int kLooks = 4 * kRenewalsPerSilence;
  Buffer first;
  for (int look = 0; look <= kLooks; ++look) {
    const auto seen = co_await repository_.store().get(other, {});
    if (seen ? seen->empty() : seen.error().is(Code::kNotFound)) co_return Result<void>();
    if (!seen) co_return fail(seen.error());
    if (look == 0) {
      first = *seen;
      repository_.options().notice(
          fmt::format("the store is locked; waiting up to {} s to see whether that run is alive",
                      silence / 1s));
    } else if (*seen != first) {
      const Buffer text =
          repository_.sealer().open_document(other, seen->text()).value_or(Buffer());
      co_return fail(Code::kPrecondition, "another run is using the store: {}; try again after it",
                     metadata::shown(text.text().substr(text.text().find(' ') + 1)));
    }
    co_await repository_.env().sleep(silence / kLooks);
  }
  CO_TRY_VOID(co_await repository_.put(mark_of_broken(other), {}));
  (void)co_await repository_.store().remove(other);
  co_return Result<void>();
}

Task<Result<void>> StoreLock::renew() {
  return repository_.put_document(name_, fmt::format("{} {}", ++renewals_, holder_));
}

// Writes a lock object and then lists all locks. Of two racing runs, at least one sees the other.
Task<Result<void>> StoreLock::acquire() {
  Env& env = repository_.env();
  for (int attempt = 0; attempt < kLockAttemptsMax; ++attempt) {
    CO_TRY(others, co_await held_locks());
    for (const std::string& other : others) CO_TRY_VOID(co_await break_if_abandoned(other));
    name_ = std::string(kHeldStem) + repository_.new_name();
    CO_TRY_VOID(co_await renew());
    const auto held = co_await held_locks();
    if (held && *held == std::vector{name_}) co_return Result<void>();
    co_await release();
    if (!held) co_return fail(held.error());
    co_await env.sleep(with_jitter(repository_.options().lock_silence / 20, env.random()));
  }
  co_return fail(Code::kPrecondition,
                 "other runs keep locking the store, or it does not list new objects; try again");
}

Task<> StoreLock::release() {
  if (!co_await repository_.store().remove(name_))
    (void)co_await repository_.store().put(name_, {});
}

Task<Result<void>> StoreLock::remove_released() {
  CO_TRY(objects, co_await repository_.list("locks"));
  for (const StoredObject& object : objects)
    if (object.bytes == 0 && object.name.starts_with(kHeldStem))
      CO_TRY_VOID(co_await repository_.store().remove(object.name));
  co_return Result<void>();
}

Task<> StoreLock::keep_renewing() {
  while (!co_await ended_.wait_for(repository_.options().lock_silence / kRenewalsPerSilence))
    (void)co_await renew();
  renewals_ended_.set();
}

Task<> StoreLock::run_while_renewing(Nursery& children, Work work, Result<void>& outcome) {
  children.spawn(keep_renewing());
  outcome = co_await work(children);
  ended_.set();
  co_await renewals_ended_.wait();
}

Task<Result<void>> StoreLock::hold(std::string holder, Work work) {
  holder_ = std::move(holder);
  CO_TRY_VOID(co_await acquire());
  Result<void> outcome;
  co_await nursery(repository_.env(),
                   [&](Nursery& children) { return run_while_renewing(children, work, outcome); });
  co_await release();
  co_return outcome;
}

Task<Result<void>> StoreLock::confirm() {
  CO_TRY(held, co_await held_locks());
  const auto mark = co_await repository_.store().get(mark_of_broken(name_), {});
  if (!mark && !mark.error().is(Code::kNotFound)) co_return fail(mark.error());
  if (std::ranges::count(held, name_) > 0 && !mark) co_return Result<void>();
  co_return fail(Code::kPrecondition,
                 "another run has taken over the store while this run was held up; run it again");
}

}  // namespace dogfs::backup
