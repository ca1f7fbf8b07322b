#include "nodes/metadata/security/keys/held_keys.h"

#include <algorithm>

#include "core/namespace/rules/encryption/key_ring.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kKeyLoadPause = 1s;
constexpr Duration kKeyFileAwaited = 500ms;
constexpr Duration kKeyCommandEvery = 300s;
constexpr Duration kFailedKeyCommandEvery = 10s;
constexpr Duration kSlowKeyLoad = 1s;

}  // namespace

HeldKeys::HeldKeys(Env& env, MasterKeySource source, MetadataGroup& root)
    : env_(env), source_(std::move(source)), root_(root), wanted_(env), loaded_(env) {}

Task<> HeldKeys::load() {
  if (!has_source()) co_return;
  while (loading_) co_await loaded_.wait();
  const Instant begun = env_.now();
  if (begun < rests_until_) co_return;
  struct ExitGuard {
    HeldKeys& held;
    ~ExitGuard() {
      held.loading_ = false;
      held.loaded_.notify();
    }
  } const leave{*this};
  loading_ = true;
  take(co_await source_.read(env_));
  ++loads_;
  loaded_at_ = env_.now();
  if (loaded_at_ - begun >= kSlowKeyLoad) rests_until_ = loaded_at_ + (loaded_at_ - begun);
}

void HeldKeys::take(const Result<std::string>& text) {
  auto keys = text ? encryption::MasterKeys::parse(*text) : fail(text.error());
  const std::string trouble =
      keys ? "" : keys.error().message.substr(0, metadata::kKeyTroubleBytesMax);
  if (!keys && trouble != last_failure_)
    env_.log().warning("the master key is not read: {}", trouble);
  last_failure_ = trouble;
  const bool was_stored = stores_needed();
  if (keys) {
    stored_ = keys->fingerprints();
    // Retain earlier keys in memory: this replica may lag, and the ring may need another than it
    // knows.
    std::vector<uint64_t> kept = masters();
    if (kept.empty()) kept.push_back(0);
    for (const uint64_t master : kept) keys->retain(keys_, master);
    keys_ = *std::move(keys);
    held_ = keys_.fingerprints();
  } else {
    stored_.clear();
  }
  if (was_stored && !stores_needed())
    env_.log().warning(
        "master key {:016x} is only in memory now; do not stop this server, and see: dogfs status",
        needed());
}

Task<bool> HeldKeys::refresh() {
  if (!has_source()) co_return true;
  if (source_.is_command) {
    const Duration period = stores_needed() ? kKeyCommandEvery : kFailedKeyCommandEvery;
    if (!loading_ && env_.now() - loaded_at_ >= period) wanted_.set();
    co_return true;
  }
  const uint64_t awaited = loads_ + (loading_ ? 2 : 1);
  wanted_.set();
  for (const Instant end = env_.now() + kKeyFileAwaited; loads_ < awaited;)
    if (!co_await loaded_.wait_until(end)) break;
  co_return loads_ >= awaited || stored_.empty();
}

void HeldKeys::note_missing_key() {
  if (!loading_ && env_.now() - loaded_at_ >= kKeyLoadPause) wanted_.set();
}

Task<> HeldKeys::run() {
  for (;;) {
    co_await wanted_.wait();
    wanted_.reset();
    co_await load();
  }
}

std::vector<uint64_t> HeldKeys::masters() const {
  return masters_of_ring(metadata::key_ring(root_.state().tables()));
}

uint64_t HeldKeys::needed() const {
  KeyInventory own;
  own.holders.emplace_back().read(proto::MasterKeyState{.stored = stored_, .held = held_});
  own.select_least_held_key(masters());
  return own.needed;
}

bool HeldKeys::stores_needed() const { return std::ranges::count(stored_, needed()) > 0; }

bool HeldKeys::lacks_needed() const {
  const uint64_t master = needed();
  return master != 0 && std::ranges::count(held_, master) == 0;
}

void HeldKeys::describe(KeyHolder& self) const {
  self.answers = true;
  self.stored = stored_;
  self.held = held_;
  self.trouble = last_failure_;
  self.needed = needed();
  self.current = root_.is_current();
}

}  // namespace dogfs::nodes
