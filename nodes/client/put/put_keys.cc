#include "nodes/client/put/put_keys.h"

#include <algorithm>

#include "core/base/outcome.h"
#include "core/namespace/api/encryption/key_names.h"
#include "core/namespace/api/path.h"
#include "nodes/transport/directory_layouts.h"

namespace dogfs::nodes {
namespace {

constexpr int kRingAttemptsMax = 5;

}  // namespace

Task<Result<Changed>> change_key_ring(Session& session, RingChange change, std::string name) {
  if (change != RingChange::kRewrap) CO_TRY_VOID(metadata::check_key_name(name));
  const metadata::KeyRingQuery query{.add = name, .rewrap = change == RingChange::kRewrap};
  for (int attempt = 1;; ++attempt) {
    CO_TRY(found, co_await session.query_for<metadata::KeyRingFound>(query));
    const bool known = std::ranges::count(found.value.keys, name, &metadata::RingKey::name) > 0;
    if (change == RingChange::kCreate && known)
      co_return fail(Code::kExists, "the key ring has a key {} already", metadata::shown(name));
    if (change == RingChange::kRotate && !known) co_return metadata::no_such_key(name);
    auto done = co_await session.execute(std::move(found.value.change));
    if (done) co_return Changed{done->position};
    if (!done.error().is(Code::kPrecondition) || attempt == kRingAttemptsMax)
      co_return fail(std::move(done).error());
  }
}

Task<Result<encryption::DataKey>> PutKeys::make(Session& session, PutEncryption wanted) {
  const crypto::Key random = env_.secret_key();
  const std::string salt(crypto::view(random).substr(0, encryption::kSaltBytes));
  if (wanted.customer_key.empty()) {
    CO_TRY(granted, co_await grant(session, std::move(wanted.key_name)));
    co_return encryption::new_data_key(granted, salt);
  }
  if (!wanted.key_name.empty())
    co_return fail(Code::kInvalid, "a put takes a key of the ring or a customer's key, not both");
  auto reference = encryption::customer_reference(wanted.customer_key, salt);
  CO_TRY(key, encryption::customer_data_key(wanted.customer_key, reference));
  co_return encryption::DataKey{std::move(reference), key};
}

Task<Result<metadata::KeyGrant>> PutKeys::grant(Session& session, std::string name) {
  const Instant now = env_.now();
  const auto known = grants_.find(name);
  if (known != grants_.end() && now - known->second.asked < kLayoutLifetime)
    co_return known->second.grant;
  CO_TRY_VOID(metadata::check_key_name(name));
  const metadata::KeyGrantQuery query{name};
  auto found = co_await session.query_for<metadata::KeyGrant>(query);
  if (!found && found.error().is(Code::kNotFound) && name == metadata::kDefaultKeyName) {
    Session own(session, {});
    const auto made = co_await change_key_ring(own, RingChange::kCreate, name);
    // An unknown outcome of creating the key must not become the put's: nothing is stored yet.
    if (!made && !made.error().is(Code::kExists) && !may_be_applied(made.error()))
      co_return fail(made.error());
    found = co_await session.query_for<metadata::KeyGrant>(query);
    if (!made && !found && found.error().is(Code::kNotFound))
      co_return fail(Code::kUnavailable, made.error(),
                     "the key {} could not be created; try again: {}", metadata::shown(name),
                     made.error().message);
  }
  CO_TRY_VOID(found);
  if (found->value.secret.size() != metadata::kDataKeyBytes)
    co_return fail(Code::kCorrupt, "the metadata server granted no key");
  grants_.insert_or_assign(std::move(name), Granted{found->value, now});
  co_return std::move(found->value);
}

}  // namespace dogfs::nodes
