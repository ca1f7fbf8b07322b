#include "nodes/backup/store/backup_hold.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include <fmt/format.h>

#include "core/base/coding.h"
#include "core/base/words.h"
#include "core/env/event.h"
#include "core/env/nursery.h"

namespace dogfs::backup {
namespace {

constexpr std::string_view kReaderStem = "locks/reader-";
constexpr int kHoldRenewalsPerSilence = 8;
constexpr int kHoldLooksPerSilence = 16;
constexpr int kHoldAttemptsMax = 3;

using HeldWork = std::function<Task<Result<void>>()>;

// The count of renewals comes first, so that each renewal differs even if the clock stands still.
std::string encode_hold(const BackupHold& hold, uint64_t renewals) {
  Encoder out;
  out.u64(renewals).i64(hold.renewed.nanoseconds);
  for (const Manifest& manifest : hold.manifests)
    out.text(manifest.object).text(encode_manifest(manifest));
  return std::move(out).take();
}

// A hold with a manifest that cannot be decoded covers the whole store.
BackupHold decode_hold(std::string_view bytes) {
  Decoder in(bytes);
  in.u64();
  BackupHold hold{.renewed = {in.i64()}};
  while (in.ok() && !in.at_end()) {
    const std::string_view object = in.text();
    auto manifest = decode_manifest(in.text());
    if (!manifest || !in.ok()) return {.renewed = hold.renewed};
    manifest->object = object;
    hold.manifests.push_back(*std::move(manifest));
  }
  return hold;
}

bool is_live_hold_object(const StoredObject& object) {
  return object.bytes > 0 && object.name.starts_with(kReaderStem);
}

class HoldKeeper {
 public:
  HoldKeeper(Repository& repository, std::vector<Manifest> manifests, HoldNote note)
      : repository_(repository),
        hold_{.manifests = std::move(manifests)},
        note_(std::move(note)),
        name_(std::string(kReaderStem) + repository.new_name()),
        ended_(repository.env()),
        renewals_ended_(repository.env()) {}

  Task<Result<void>> run(HeldWork work) {
    auto taken = co_await renew();
    // In a local directory, a prune deletes the objects that are being written.
    while (!taken && taken.error().is(Code::kNotFound) && renewals_ < kHoldAttemptsMax)
      taken = co_await renew();
    if (!taken) {
      note_(fmt::format(
          "prunes cannot see that this command reads the store, so run none until it has ended: {}",
          taken.error().message));
      co_return co_await work();
    }
    Result<void> outcome;
    co_await nursery(repository_.env(),
                     [&](Nursery& children) { return run_renewing(children, work, outcome); });
    // A reader that may not delete releases its hold by emptying it.
    if (!co_await repository_.store().remove(name_))
      (void)co_await repository_.store().put(name_, {});
    co_return outcome;
  }

 private:
  // Bypasses Repository::put(), since the reserve of a full store is for the prune.
  Task<Result<void>> renew() {
    hold_.renewed = repository_.env().wall_now();
    return repository_.store().put(
        name_, repository_.sealer().seal_document(name_, encode_hold(hold_, ++renewals_)));
  }

  Task<> keep_renewing() {
    Env& env = repository_.env();
    const RepositoryOptions& options = repository_.options();
    Instant renewed = env.now();
    bool has_warned = false;
    while (!co_await ended_.wait_for(options.lock_silence / kHoldRenewalsPerSilence)) {
      const auto stored = co_await renew();
      if (stored)
        renewed = env.now();
      else if (env.now() - renewed > hold_lifetime(options) && !std::exchange(has_warned, true))
        note_(fmt::format(
            "prunes no longer see that this command reads the store, so run none until it has "
            "ended: {}",
            stored.error().message));
    }
    renewals_ended_.set();
  }

  Task<> run_renewing(Nursery& children, HeldWork work, Result<void>& outcome) {
    children.spawn(keep_renewing());
    outcome = co_await work();
    ended_.set();
    co_await renewals_ended_.wait();
  }

  Repository& repository_;
  BackupHold hold_;
  const HoldNote note_;
  const std::string name_;
  uint64_t renewals_ = 0;
  Event ended_;
  Event renewals_ended_;  // no renewal is in flight or will follow
};

Error removed_backup(uint64_t number) {
  return {Code::kNotFound,
          fmt::format("backup {} has been removed; choose another with dogfs backup list", number)};
}

// Runs under the hold. Any prune that has missed the hold has left its traces by now.
Task<Result<void>> work_if_stored(Repository& repository, uint64_t number, size_t manifests,
                                  HeldWork work) {
  CO_TRY(stored, co_await repository.manifests_numbered(number));
  if (stored.size() < manifests) co_return fail(removed_backup(number));
  CO_TRY_VOID(co_await repository.refresh_index());
  co_return co_await work();
}

}  // namespace

Task<Result<void>> while_holding_backup(Repository& repository, uint64_t number, HoldNote note,
                                        HeldWork work) {
  CO_TRY(manifests, co_await repository.manifests_numbered(number));
  if (manifests.empty()) co_return fail(removed_backup(number));
  HoldKeeper keeper(repository, manifests, std::move(note));
  co_return co_await keeper.run(
      [&] { return work_if_stored(repository, number, manifests.size(), work); });
}

Task<Result<void>> while_holding_store(Repository& repository, HoldNote note, HeldWork work) {
  HoldKeeper keeper(repository, {}, std::move(note));
  co_return co_await keeper.run(std::move(work));
}

Task<Result<bool>> HoldFinder::is_listed(std::string name) {
  CO_TRY(objects, co_await repository_.list("locks"));
  co_return std::ranges::any_of(objects, [&](const StoredObject& object) {
    return object.name == name && is_live_hold_object(object);
  });
}

Task<Result<std::optional<BackupHold>>> HoldFinder::read_if_live(std::string name) {
  Env& env = repository_.env();
  const RepositoryOptions& options = repository_.options();
  Buffer first;
  for (int look = 0; look <= kHoldLooksPerSilence; ++look) {
    if (look > 0) co_await env.sleep(options.lock_silence / kHoldLooksPerSilence);
    const auto read = co_await repository_.get_changing_document(name);
    if (!read && !is_damage(read.error())) co_return fail(read.error());
    if (!read) {
      CO_TRY(is_still_there, co_await is_listed(name));
      if (!is_still_there) co_return std::nullopt;
    }
    const Buffer seen = read.value_or(Buffer());
    if (const auto known = ended_.find(name); known != ended_.end() && known->second == seen)
      co_return std::nullopt;
    ended_.erase(name);
    if (look == 0) first = seen;
    if (!read) continue;
    BackupHold hold = decode_hold(seen.text());
    const int64_t age = std::abs(env.wall_now().seconds() - hold.renewed.seconds());
    if (seen != first || age <= hold_lifetime(options) / 1s) co_return hold;
    if (look == 0)
      options.notice(fmt::format("a reader of the store seems to have died; waiting {} to be sure",
                                 seconds_in_words(options.lock_silence / 1s)));
  }
  ended_[name] = first;
  co_return std::nullopt;
}

Task<Result<std::vector<BackupHold>>> HoldFinder::new_holds() {
  CO_TRY(objects, co_await repository_.list("locks"));
  std::vector<BackupHold> holds;
  for (const StoredObject& object : objects) {
    if (object.bytes == 0 && object.name.starts_with(kReaderStem)) ended_[object.name] = {};
    if (!is_live_hold_object(object) || std::ranges::count(live_, object.name) > 0) continue;
    CO_TRY(hold, co_await read_if_live(object.name));
    if (!hold) continue;
    live_.push_back(object.name);
    holds.push_back(*std::move(hold));
  }
  co_return holds;
}

Task<Result<void>> HoldFinder::remove_ended() {
  for (const auto& ended : std::exchange(ended_, {}))
    CO_TRY_VOID(co_await repository_.store().remove(ended.first));
  co_return Result<void>();
}

}  // namespace dogfs::backup
