#include "core/env/name_cache.h"

#include <algorithm>
#include <utility>

#include "core/env/event.h"

namespace dogfs {
namespace {

constexpr size_t kCachedNamesMax = 4096;
static_assert(kCachedNamesMax > NameCache::kLookUpsMax);
// A DNS answer is reused for this long, so that connections opened together share one lookup.
constexpr Duration kAnswerFreshFor = 250ms;
// If the last look-up was this quick, callers wait this long for a fresh answer. That saves an
// attempt at the old address of a name that has moved. Nothing fails when this time ends.
constexpr Duration kQuickLookUp = 50ms;
// Callers wait longer for a refresh of a DNS answer this old, because it is more likely wrong.
constexpr Duration kAnswerOldAfter = 5min;
constexpr Duration kLookUpForOldAnswer = 500ms;
// A cached address survives "no such name" this long: some resolvers report outages that way.
constexpr Duration kMissingNameKeptFor = 10min;

}  // namespace

struct NameCache::Name {
  explicit Name(Env& env) : idle(env) { idle.set(); }

  void take(Answer answer, Instant now) {
    took = now - asked;
    const bool missing = !answer && answer.error().is(Code::kNotFound);
    kept_until = missing ? std::min(kept_until, now + kMissingNameKeptFor) : kNever;
    if (answer || !last || now >= kept_until) last = std::move(answer);
    fresh_until = now + kAnswerFreshFor;
    idle.set();
  }

  Answer last = fail(Code::kUnavailable, "{} other names are being looked up", kLookUpsMax);
  Instant asked = Instant::min();
  Instant fresh_until = Instant::min();
  Instant kept_until = kNever;
  Duration took{};  // duration of the last look-up
  Collect collect;
  Event idle;  // no look-up is in flight
};

NameCache::NameCache(LookUp look_up) : look_up_(std::move(look_up)) {}

NameCache::~NameCache() = default;

bool NameCache::knows(const std::string& host) const {
  const auto known = names_.find(host);
  return known != names_.end() && known->second->last.has_value();
}

Task<NameCache::Answer> NameCache::find(Env& env, std::string host) {
  if (!names_.contains(host)) {
    make_room();
    names_.emplace(host, std::make_shared<Name>(env));
  }
  const std::shared_ptr<Name> name = names_.at(host);
  if (name->idle.is_set() && (!name->last || env.now() >= name->fresh_until)) ask(env, host, name);
  const Duration patience =
      env.now() > name->fresh_until + kAnswerOldAfter ? kLookUpForOldAnswer : kQuickLookUp;
  if (!name->last)
    co_await name->idle.wait();
  else if (name->took <= patience)
    co_await name->idle.wait_until(name->asked + patience);
  if (name->last) co_return name->last;
  co_return fail(Code::kUnavailable, "the look-up of the name {} failed: {}", host,
                 name->last.error().message);
}

void NameCache::ask(Env& env, const std::string& host, const std::shared_ptr<Name>& name) {
  const auto in_flight = [](const auto& entry) { return !entry.second->idle.is_set(); };
  if (std::cmp_greater_equal(std::ranges::count_if(names_, in_flight), kLookUpsMax)) return;
  name->idle.reset();
  name->asked = env.now();
  const OperationRef op = env.operations().park([&env, name](error_code, size_t) {
    name->take(std::exchange(name->collect, nullptr)(), env.now());
  });
  name->collect = look_up_(host, op);
}

// Evicts the least recently used name if the cache is full.
void NameCache::make_room() {
  if (names_.size() < kCachedNamesMax) return;
  names_.erase(std::ranges::min_element(names_, {}, [](const auto& entry) {
    return entry.second->idle.is_set() ? entry.second->asked : kNever;
  }));
}

}  // namespace dogfs
