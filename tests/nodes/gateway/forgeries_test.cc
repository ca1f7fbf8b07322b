// Web sessions, endorsements and key grants in which a single field or bit is changed. The other
// signed formats have such cases beside their own tests.
#include "core/crypto/signing.h"
#include "core/encryption/data_keys.h"
#include "core/trust/client_key.h"
#include "nodes/gateway/auth/session.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

std::vector<std::string> with_each_byte_changed(const std::string& bytes) {
  std::vector<std::string> all(bytes.size(), bytes);
  for (size_t at = 0; at < bytes.size(); ++at) all[at][at] ^= 1;
  return all;
}

TEST_CASE("forgery: a web session counts only with its own key, end and temporary token") {
  const WebSession session{.access_key = "KEY", .ends = 2000, .session_token = "dogfs1abc"};
  const std::string token = session_token(session, "secret");
  REQUIRE(check_session(token, "secret", 1).has_value());
  CHECK_FALSE(check_session(token, "other", 1).has_value());
  std::vector<WebSession> forged(4, session);
  forged[0].access_key = "ROOT";
  ++forged[1].ends;
  forged[2].session_token = "dogfs1xyz";
  forged[3].session_token.clear();
  for (const WebSession& claims : forged) {
    std::string text = session_token(claims, "guess");
    text.replace(text.rfind('.'), std::string::npos, token.substr(token.rfind('.')));
    CHECK_FALSE(check_session(text, "secret", 1).has_value());
  }
  for (const std::string& text : with_each_byte_changed(token))
    CHECK_FALSE(check_session(text, "secret", 1).has_value());
}

TEST_CASE("forgery: an endorsement counts only with its own key, authority and signature") {
  const crypto::Key seed{1};
  const crypto::Key key = crypto::public_key(seed);
  const std::string endorsement = trust::endorse(seed, {2});
  REQUIRE(trust::endorsed_by(key, endorsement).has_value());
  CHECK_FALSE(trust::endorsed_by(crypto::public_key({3}), endorsement).has_value());
  for (const std::string& bytes : with_each_byte_changed(endorsement))
    CHECK_FALSE(trust::endorsed_by(key, bytes).has_value());
}

TEST_CASE("forgery: a grant counts only with its own ring key, user, nonce and proof") {
  const crypto::Key ring_key{1};
  const metadata::KeyGrant grant = encryption::make_grant(1, ring_key, "ann", {2});
  const std::string salt(encryption::kSaltBytes, 's');
  const encryption::DataKey key = encryption::new_data_key(grant, salt);
  REQUIRE(encryption::was_granted(ring_key, key.reference, "ann"));
  CHECK_FALSE(encryption::was_granted({3}, key.reference, "ann"));
  CHECK_FALSE(encryption::was_granted(ring_key, key.reference, "bob"));
  for (const std::string& id : with_each_byte_changed(grant.id))
    CHECK_FALSE(encryption::was_granted(ring_key, {1, id + salt}, "ann"));
  encryption::GrantSecrets kept;
  CHECK((kept.data_key_of(ring_key, key.reference) == key.key));
  CHECK((kept.data_key_of({3}, key.reference) != key.key));
  for (const std::string& seed : with_each_byte_changed(key.reference.seed)) {
    CHECK((encryption::data_key_of(ring_key, {1, seed}) != key.key));
    CHECK((kept.data_key_of(ring_key, {1, seed}) == encryption::data_key_of(ring_key, {1, seed})));
  }
}

}  // namespace
}  // namespace dogfs::nodes
