#include "sim/check/reads/pins.h"

#include <map>
#include <variant>

namespace dogfs::sim {
namespace {

// A pin held this long must be renewed: it had three attempts, 10 s apart, one without faults.
constexpr Duration kLongPin = 40s;
constexpr Duration kSettleBeforeRelease = 15s;

class PinLedger {
 public:
  PinLedger(const PinnedRun& run, Violations& violations) : run_(run), violations_(violations) {}

  void follow(const CommittedCommand& committed) {
    const metadata::Operation& operation = committed.command.operation;
    const Instant when = run_.committed_at(committed.position);
    const auto* hold = std::get_if<metadata::HoldFile>(&operation);
    if (const auto* pin = answer_as<metadata::UploadStarted>(committed); hold && pin)
      pins_.try_emplace(pin->file.file, Pin{hold->file.file, committed.command.client, when});
    if (const auto* renewal = std::get_if<metadata::RenewLease>(&operation))
      if (Pin* pin = find(renewal->file)) pin->renewed = true;
    if (const auto* abandon = std::get_if<metadata::AbandonUpload>(&operation))
      if (Pin* pin = find(abandon->file)) release(*pin, when);
    if (!committed.response) return;
    if (const auto* expiry = std::get_if<metadata::ExpireLease>(&operation))
      if (Pin* pin = find(expiry->file)) expire(*pin, when);
    if (const auto* expiry = std::get_if<metadata::ExpireSession>(&operation))
      for (auto& [id, pin] : pins_)
        if (pin.holder == expiry->client) expire(pin, when);
  }

  bool is_failure_excused(const PinnedFailure& failure) const {
    const auto expired = first_expiry_.find(failure.file);
    return expired != first_expiry_.end() && expired->second <= failure.when;
  }
  uint64_t long_pins() const { return long_pins_; }

 private:
  struct Pin {
    InodeId file;
    ClientId holder;
    Instant taken;
    bool renewed = false;
    bool ended = false;
  };

  // Null for an upload, and for a pin that has ended.
  Pin* find(metadata::FileHandle lease) {
    const auto found = pins_.find(lease.file);
    return found == pins_.end() || found->second.ended ? nullptr : &found->second;
  }

  void expire(Pin& pin, Instant when) {
    if (!pin.ended) first_expiry_.try_emplace(pin.file, when);
    pin.ended = true;
  }

  void release(Pin& pin, Instant when) {
    pin.ended = true;
    if (when - pin.taken < kLongPin || when - run_.faults_until < kSettleBeforeRelease) return;
    ++long_pins_;
    if (pin.renewed) return;
    violations_.add({.oracle = Oracle::kExpiry, .when = when},
                    "client {} kept its pin of file {} for {} ms, and never renewed it", pin.holder,
                    pin.file, to_ms(when - pin.taken));
  }

  const PinnedRun& run_;
  Violations& violations_;
  std::map<InodeId, Pin> pins_;              // by the id of the lease
  std::map<InodeId, Instant> first_expiry_;  // by the id of the pinned file
  uint64_t long_pins_ = 0;
};

}  // namespace

uint64_t check_pins(const PinnedRun& run, const std::vector<CommittedCommand>& commands,
                    Violations& violations) {
  PinLedger ledger(run, violations);
  for (const CommittedCommand& committed : commands) ledger.follow(committed);
  for (const PinnedFailure& failure : run.failures)
    if (!ledger.is_failure_excused(failure))
      violations.add({.oracle = Oracle::kDurability, .when = failure.when},
                     "{} (file {}) is open, its pin has not expired, and a read failed: {}",
                     failure.path, failure.file, failure.error);
  return ledger.long_pins();
}

}  // namespace dogfs::sim
