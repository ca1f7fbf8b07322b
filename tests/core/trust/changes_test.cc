// Tokens, enrolment and renewal, and the encodings of states, tokens and bootstrap secrets.
#include "core/trust/whole_state.h"

#include "tests/secure_cluster.h"

#include "tests/doctest.h"

namespace dogfs::trust::testing {
namespace {

constexpr crypto::Key kDigest{9};

SecureCluster with_token() {
  SecureCluster cluster;
  REQUIRE(add_token(cluster.state, kDigest, {.role = Role::kChunk, .lifetime = 1h}));
  return cluster;
}

TEST_CASE("trust: a token lets one key in, as often as that key asks") {
  State state = with_token().state;
  EnrolmentRequest asked{.key = key_of(2), .token = kDigest};
  REQUIRE(enrol(state, asked));
  const State after = state;
  asked.token_is_late = true;
  CHECK(enrol(state, asked).has_value());
  CHECK(state == after);
  CHECK_FALSE(enrol(state, {.key = key_of(3), .token = kDigest}).has_value());
}

TEST_CASE("trust: a change begins from the log's state, never from a chunk server's copy") {
  const State state = with_token().state;
  const State copy = state.for_chunk_servers();
  auto next = WholeState::of_log(3, state.rows(), copy);
  REQUIRE(next.has_value());
  CHECK(next->changes_to(state.rows()).empty());
  next->tokens.clear();
  const Rows changes = next->changes_to(state.rows());
  REQUIRE_EQ(changes.size(), 1U);
  CHECK(changes.begin()->second.empty());
  CHECK(WholeState::of_log(0, {}, state).has_value());
  CHECK_FALSE(WholeState::of_log(0, {}, copy).has_value());
}

TEST_CASE("trust: a token that is late, unknown or for another role is refused") {
  for (const EnrolmentRequest& asked :
       {EnrolmentRequest{.key = key_of(2), .token = kDigest, .token_is_late = true},
        EnrolmentRequest{.key = key_of(2), .token = crypto::Key{8}},
        EnrolmentRequest{
            .key = key_of(2), .role = Role::kMetadata, .node = NodeId(2), .token = kDigest},
        EnrolmentRequest{.key = key_of(2), .role = Role::kAdmin, .token = kDigest},
        EnrolmentRequest{.key = key_of(2), .node = NodeId(2), .is_in_map = true}}) {
    State state = with_token().state;
    CHECK_FALSE(enrol(state, asked).has_value());
  }
}

TEST_CASE("trust: under allow a server of the map gets one key without a token") {
  State state = SecureCluster().state;
  state.mode = Mode::kAllow;
  CHECK_FALSE(enrol(state, {.key = key_of(2), .node = NodeId(2)}).has_value());
  CHECK(enrol(state, {.key = key_of(2), .node = NodeId(2), .is_in_map = true}).has_value());
  CHECK_FALSE(enrol(state, {.key = key_of(3), .node = NodeId(2), .is_in_map = true}).has_value());
}

TEST_CASE("trust: the old key is valid until the new key is used") {
  SecureCluster cluster;
  State& state = cluster.state;
  REQUIRE(cluster.pin(2, Role::kChunk));
  CHECK(is_due(state, state.servers[key_of(2)]));  // its issuer is unknown
  state.servers[key_of(2)].renew = false;
  CHECK_FALSE(renew(state, key_of(2), key_of(3)).has_value());
  state.servers[key_of(2)].renew = true;
  REQUIRE(renew(state, key_of(2), key_of(3)));
  REQUIRE(renew(state, key_of(2), key_of(3)));
  CHECK_EQ(state.key_of(NodeId(2))->first, key_of(2));
  REQUIRE(confirm(state, SecureCluster::server(3, Role::kChunk), NodeId(2), "server"));
  CHECK_EQ(state.key_of(NodeId(2))->first, key_of(3));
  CHECK_FALSE(state.servers[key_of(2)].valid());
  CHECK_FALSE(is_due(state, state.servers[key_of(3)]));
  CHECK_FALSE(check_claim(state, SecureCluster::server(3, Role::kChunk), NodeId(3)).has_value());
}

TEST_CASE("trust: a token ends with the authority that it names") {
  SecureCluster cluster = with_token();
  REQUIRE(cluster.replace_authority(50));
  retire_authorities(cluster.state);
  CHECK_FALSE(enrol(cluster.state, {.key = key_of(2), .token = kDigest}).has_value());
}

TEST_CASE("trust: an authority of another cluster is not added") {
  State state = SecureCluster().state;
  SecureCluster other(101);
  REQUIRE(other.replace_authority(50));
  CHECK_FALSE(add_authority(state, other.foundation).has_value());
}

TEST_CASE("trust: only its own recovery file restores the key of a valid authority") {
  SecureCluster cluster;
  const BootstrapSecrets first = cluster.foundation;
  REQUIRE(cluster.replace_authority(50));
  retire_authorities(cluster.state);
  State lost = cluster.state.for_chunk_servers();
  CHECK_FALSE(restore_authority(lost, first));
  CHECK_FALSE(restore_authority(lost, SecureCluster(101).foundation));
  CHECK(restore_authority(lost, cluster.foundation));
  CHECK(lost == cluster.state);
}

TEST_CASE("trust: the last authority's recovery file is valid, and no further authority is added") {
  SecureCluster cluster;
  for (uint8_t number = 2; number <= kAuthoritiesMax; ++number)
    REQUIRE(cluster.replace_authority(number));
  CHECK(BootstrapSecrets::decode(cluster.foundation.encode()).has_value());
  CHECK(cluster.replace_authority(70).error().is(Code::kTooLarge));
}

TEST_CASE("trust: states and foundations are read back, and tokens do not change the stamp") {
  SecureCluster cluster = with_token();
  CHECK_EQ(cluster.state.stamp(), SecureCluster().state.stamp());
  REQUIRE(cluster.pin(2, Role::kChunk));
  CHECK_NE(cluster.state.stamp(), SecureCluster().state.stamp());
  REQUIRE(cluster.replace_authority(50));
  CHECK(State::decode(cluster.state.encode()) == cluster.state);
  const std::string bytes = cluster.foundation.encode();
  CHECK(BootstrapSecrets::decode(bytes) == cluster.foundation);
  CHECK_FALSE(BootstrapSecrets::decode(bytes.substr(0, bytes.size() - 1)).has_value());
}

TEST_CASE("trust: a token is read as people paste it, and not with a wrong letter") {
  const JoinToken token{
      .role = Role::kMetadata, .secret = {1}, .authority = {2}, .servers = {{"a", 1}, {"b", 2}}};
  const std::string text = token.text();
  for (const std::string& pasted :
       {text, "export DOGFS_TOKEN=" + text, "\xef\xbb\xbf" + text + "\r\n", " '" + text + "' ",
        text.substr(0, 72) + "\n" + text.substr(72)})
    CHECK(JoinToken::parse(pasted) == token);
  for (size_t i = 0; i < text.size(); ++i) {
    std::string typed = text;
    typed[i] = typed[i] == '0' ? '1' : '0';
    CHECK_FALSE(JoinToken::parse(typed).has_value());
    CHECK_FALSE(JoinToken::parse(text.substr(0, i)).has_value());
  }
}

}  // namespace
}  // namespace dogfs::trust::testing
