#include "sim/check/expiry.h"

#include <algorithm>
#include <variant>

#include "core/base/limits.h"
#include "core/namespace/api/visit_kind.h"

namespace dogfs::sim {
namespace {

// Between a sign of life and the entry that it leads to, at most.
constexpr Duration kSlack = 5ms;
// After its silence something is ended within this, while a leader can.
constexpr Duration kEndedWithin = 15s;

// The upload that a command is about, if it is about one that was there.
std::optional<metadata::FileHandle> upload_of(const CommittedCommand& committed) {
  return metadata::visit_kind(
      [](const auto& operation) -> std::optional<metadata::FileHandle> {
        // A lock names the locked file, and renews nothing.
        if constexpr (requires { operation.file.home; } && !requires { operation.lock; })
          return operation.file;
        else
          return std::nullopt;
      },
      committed.command.operation);
}

Duration silence_of(Epoch lease, const ExpiryRules& rules) {
  return lease == metadata::kClaimEpoch ? rules.claim_silence : rules.lease_silence;
}

Duration scaled(Duration silence, int64_t ppm) {
  return Duration(silence.count() / 1'000'000 * (1'000'000 + ppm));
}

// With the time that the clocks have skipped meanwhile.
Duration time_between(Instant from, Instant to, const ExpiryRules& rules) {
  Duration passed = to - from;
  for (const auto& [when, time] : rules.skips)
    if (from - kSlack <= when && when <= to) passed += time;
  return passed;
}

}  // namespace

void ExpiryJudge::appended(raft::LogPosition position, Instant when) {
  const uint64_t index = position.index.value;
  if (appended_.size() <= index) appended_.resize(index + 1);
  Appended& known = appended_[index];
  if (known.term < position.term) known = {position.term, when};
}

bool ExpiryJudge::knows(raft::LogPosition position) const {
  const auto known = find(position.index);
  return known && known->term == position.term;
}

std::optional<ExpiryJudge::Appended> ExpiryJudge::find(LogIndex index) const {
  if (index.value >= appended_.size() || !appended_[index.value].term) return std::nullopt;
  return appended_[index.value];
}

Instant ExpiryJudge::election(Term term) const {
  const auto found = elections_.find(term);
  return found == elections_.end() ? Instant{} : found->second;
}

void ExpiryJudge::judge(const std::vector<std::optional<raft::Entry>>& ledger,
                        const std::vector<CommittedCommand>& commands, const ExpiryRules& rules,
                        Violations& violations) {
  for (const CommittedCommand& committed : commands) {
    const size_t i = committed.position.value - 1;
    const auto appended = find(committed.position);
    const bool known =
        appended && i < ledger.size() && ledger[i] && ledger[i]->term == appended->term;
    if (!known) continue;  // nobody saw it led
    check_end(committed, *appended, rules, violations);
    check_trash_clock(committed, *appended, rules, violations);
    note_signs(committed, *appended);
  }
}

void ExpiryJudge::note_signs(const CommittedCommand& committed, const Appended& appended) {
  const metadata::Command& command = committed.command;
  const RequestName request{command.client, command.request};
  const bool goes_on = !command.transaction.empty() || unfinished_.contains(request);
  if (command.client && answer_as<metadata::Unfinished>(committed) != nullptr)
    unfinished_.insert(request);
  const auto note = [&](Sign& sign) {
    if (!goes_on) sign = {appended.term, appended.when, {}};
    sign.latest = appended.when;
  };
  if (command.client) note(clients_[command.client]);
  if (const auto* opened = answer_as<metadata::ClientRegistered>(committed))
    note(clients_[opened->client]);
  // The leader's own attempt to end a lease, which may meet a lock, says nothing of the writer.
  if (std::holds_alternative<metadata::ExpireLease>(command.operation)) return;
  if (const auto file = upload_of(committed)) note(uploads_[*file]);
  const auto* changed = answer_as<metadata::InodeChanged>(committed);
  if (changed != nullptr && std::holds_alternative<metadata::ClaimFile>(command.operation) &&
      !uploads_.contains(changed->claim))
    note(uploads_[changed->claim]);
  if (changed != nullptr && changed->obstacle == metadata::Obstacle::kNone && changed->claim.file)
    claim_holders_.try_emplace(changed->claim, command.client);
  // A mount's new session cannot renew the claims of its expired session.
  if (const auto* renewal = std::get_if<metadata::RenewClaims>(&command.operation))
    for (const metadata::FileHandle claim : renewal->claims)
      if (const auto holder = claim_holders_.find(claim);
          holder == claim_holders_.end() || holder->second == command.client)
        note(uploads_[claim]);
  // A start that is repeated begins nothing and names no upload.
  const auto* start = answer_as<metadata::UploadStarted>(committed);
  if (start != nullptr && !uploads_.contains(start->file)) note(uploads_[start->file]);
}

void ExpiryJudge::started(metadata::FileHandle upload, Instant when) {
  uploads_.try_emplace(upload, Sign{.term = {}, .when = {}, .latest = when});
}

void ExpiryJudge::check_end(const CommittedCommand& committed, const Appended& appended,
                            const ExpiryRules& rules, Violations& violations) {
  if (!committed.response) return;
  const auto* session = std::get_if<metadata::ExpireSession>(&committed.command.operation);
  const auto* lease = std::get_if<metadata::ExpireLease>(&committed.command.operation);
  if (session == nullptr && lease == nullptr) return;
  ++(session != nullptr ? sessions_ended_ : leases_ended_);

  Instant since = election(appended.term);
  const auto hear = [&](const auto& signs, const auto& id) {
    const auto sign = signs.find(id);
    if (sign != signs.end() && sign->second.term == appended.term)
      since = std::max(since, sign->second.when);
  };
  session != nullptr ? hear(clients_, session->client) : hear(uploads_, lease->file);
  const Duration silence =
      session != nullptr ? rules.session_silence : silence_of(lease->epoch, rules);
  const Duration least = scaled(silence, -static_cast<int64_t>(rules.drift_ppm_max)) - kSlack;
  if (time_between(since, appended.when, rules) >= least) return;
  violations.add({.oracle = Oracle::kExpiry, .when = appended.when},
                 "{} at {} came {} ms after the last sign of life, not {} ms",
                 metadata::operation_name(committed.command.operation), committed.position,
                 to_ms(appended.when - since), to_ms(silence));
}

void ExpiryJudge::check_trash_clock(const CommittedCommand& committed, const Appended& appended,
                                    const ExpiryRules& rules, Violations& violations) {
  const auto* advance = std::get_if<metadata::AdvanceTrash>(&committed.command.operation);
  if (advance == nullptr || answer_as<metadata::StepTaken>(committed) == nullptr) return;
  Duration& counted = counted_for_trash_[appended.term];
  counted += std::chrono::seconds(advance->to - advance->from);
  const Duration led = time_between(election(appended.term), appended.when, rules);
  if (counted <= scaled(led, rules.drift_ppm_max) + kSlack) return;
  violations.add({.oracle = Oracle::kExpiry, .when = appended.when},
                 "the leader of term {} has added {} ms to the clock of the trash in {} ms",
                 appended.term, to_ms(counted), to_ms(led));
}

void ExpiryJudge::judge_overdue(const metadata::StateMachine& state, const ExpiryRules& rules,
                                Instant now, Violations& violations) const {
  if (elections_.empty()) return;
  const Instant leads_since = elections_.rbegin()->second;
  const auto silent_for = [&](const auto& signs, const auto& id) {
    const auto sign = signs.find(id);
    return now - (sign == signs.end() ? leads_since : std::max(leads_since, sign->second.latest));
  };
  const auto most = [&](Duration silence) {
    return scaled(silence, static_cast<int64_t>(rules.drift_ppm_max)) + kEndedWithin;
  };
  for (const auto& upload : state.uploads({}, limits::kListPageMax))
    if (const Duration silent = silent_for(uploads_, upload.file);
        silent > most(silence_of(upload.epoch, rules)))
      violations.add(
          {.oracle = Oracle::kExpiry, .when = now - silent + most(silence_of(upload.epoch, rules))},
          "upload {} has been silent for {} ms, and goes on", upload.file.file, to_ms(silent));
  for (const auto& session : state.sessions({}, limits::kListPageMax))
    if (const Duration silent = silent_for(clients_, session.client);
        silent > most(rules.session_silence))
      violations.add(
          {.oracle = Oracle::kExpiry, .when = now - silent + most(rules.session_silence)},
          "session {} has been silent for {} ms, and goes on", session.client, to_ms(silent));
}

}  // namespace dogfs::sim
