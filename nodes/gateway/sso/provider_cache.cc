#include "nodes/gateway/sso/provider_cache.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kFetchesApart = 2s;
// A key that the provider withdrew is refused after kFreshFor, or in an outage after kUsableFor.
constexpr Duration kFreshFor = 300s;
constexpr Duration kUsableFor = 3600s;
constexpr Duration kRetryStaleEvery = 60s;

}  // namespace

ProviderCache::ProviderCache(Env& env, ProviderClient& client, std::string issuer)
    : env_(env), client_(client), issuer_(std::move(issuer)), idle_(env) {
  idle_.set();
}

Task<Result<ProviderCache::Pointer>> ProviderCache::current() {
  const Instant now = env_.now();
  if (!published_ || now - published_->asked >= kUsableFor)
    CO_TRY_VOID(co_await refresh(now - kFetchesApart));
  else if (now - published_->asked >= kFreshFor)
    std::ignore = co_await refresh(now - kRetryStaleEvery);
  co_return published_;
}

// A token with an unknown signing key waits for the next fetch of keys, since the key may be new.
// If it were refused instead, forged tokens could use up the rate-limited fetches.
Task<Result<void>> ProviderCache::verify(oidc::Signature signature) {
  const Instant arrived = env_.now();
  CO_TRY(published, co_await current());
  auto verified = published->keys.verify(signature);
  if (!verified && verified.error().is(Code::kNotFound)) {
    CO_TRY_VOID(co_await refresh(arrived));
    verified = published_->keys.verify(signature);
  }
  if (!verified) verified.error().code = Code::kDenied;
  co_return verified;
}

Task<Result<void>> ProviderCache::refresh(Instant since) {
  while (!attempted_ || *attempted_ < since) {
    const Instant now = env_.now();
    if (!idle_.is_set()) {
      co_await idle_.wait();
    } else if (attempted_ && now < *attempted_ + kFetchesApart) {
      co_await env_.sleep(*attempted_ + kFetchesApart - now);
    } else {
      idle_.reset();
      const SetAtEnd ended(idle_);
      const auto fetched = co_await fetch();
      attempted_ = now;
      outcome_ = fetched ? Result<void>() : fail(fetched.error());
      if (fetched) published_ = *fetched;
      if (!fetched) env_.log().warning("sso: {}", fetched.error().message);
    }
  }
  if (!outcome_) co_return fail(Code::kUnavailable, "{}", outcome_.error().message);
  co_return Result<void>();
}

Task<Result<ProviderCache::Pointer>> ProviderCache::fetch() {
  const Instant asked = env_.now();
  CO_TRY(url, oidc::discovery_url(issuer_));
  CO_TRY(document, co_await client_.fetch({.url = std::move(url)}));
  CO_TRY(metadata, oidc::read_metadata(document, issuer_));
  CO_TRY(listed, co_await client_.fetch({.url = metadata.keys}));
  CO_TRY(keys, oidc::JsonWebKeySet::read(listed));
  co_return std::make_shared<const Published>(std::move(metadata), std::move(keys), asked);
}

}  // namespace dogfs::nodes
