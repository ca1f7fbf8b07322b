// Tests peer identification: certificates, pinned keys, endorsements, and replacing the authority.
#include <openssl/x509.h>

#include "tests/secure_cluster.h"

#include "tests/doctest.h"

namespace dogfs::trust::testing {
namespace {

TEST_CASE("trust: a server is known by its certificate before it is pinned") {
  const SecureCluster cluster;
  CHECK(cluster.role_of(cluster.proof(2, Role::kChunk)) == Role::kChunk);
  CHECK(cluster.role_of(SecureCluster(101).proof(2, Role::kChunk)) == Role::kNobody);
  CHECK(cluster.role_of({.key = key_of(2), .chain = {certify_self({2})}}) == Role::kStranger);
  CHECK(cluster.role_of({.key = key_of(3), .chain = cluster.proof(2, Role::kChunk).chain}) ==
        Role::kNobody);
  CHECK(Trust::of_server(cluster.certify(1, Role::kChunk))->identify(nullptr).role ==
        Role::kNobody);
}

TEST_CASE("trust: a server cannot certify another") {
  const SecureCluster cluster;
  TlsProof forged{.key = key_of(3), .chain = cluster.proof(2, Role::kChunk).chain};
  forged.chain.insert(forged.chain.begin(),
                      certify_server({2}, SecureCluster::server(3, Role::kMetadata)));
  CHECK(cluster.role_of(forged) == Role::kNobody);
  forged.chain[1] = certify_authority({2}, key_of(2));
  CHECK(cluster.role_of(forged) == Role::kNobody);
}

TEST_CASE("trust: a certificate with a changed byte is refused") {
  const SecureCluster cluster;
  const TlsProof good = cluster.proof(2, Role::kChunk);
  for (size_t i = 0; i < good.chain[0].size(); ++i) {
    auto chain = good.chain;
    chain[0][i] = static_cast<char>(chain[0][i] ^ 1);
    CHECK_FALSE(verify_chain(chain, cluster.state.fingerprints()).has_value());
  }
}

TEST_CASE("trust: OpenSSL's own verification accepts a chain over two authorities") {
  SecureCluster cluster;
  REQUIRE(cluster.replace_authority(50));
  std::vector<std::unique_ptr<X509, decltype(&X509_free)>> chain;
  for (const std::string& der : cluster.proof(2, Role::kChunk).chain) {
    const unsigned char* in = crypto::bytes_of(der);
    chain.emplace_back(d2i_X509(nullptr, &in, static_cast<long>(der.size())), X509_free);
  }
  REQUIRE_EQ(chain.size(), 3);
  X509_STORE* const store = X509_STORE_new();
  X509_STORE_CTX* const context = X509_STORE_CTX_new();
  X509_STORE_add_cert(store, chain[1].get());
  X509_STORE_add_cert(store, chain[2].get());
  X509_STORE_CTX_init(context, store, chain[0].get(), nullptr);
  CHECK_EQ(X509_verify_cert(context), 1);
  X509_STORE_CTX_free(context);
  X509_STORE_free(store);
}

TEST_CASE("trust: a revoked key is nobody, whatever its certificate says") {
  SecureCluster cluster;
  REQUIRE(cluster.pin(2, Role::kChunk));
  revoke_node(cluster.state, NodeId(2));
  CHECK(cluster.role_of(cluster.proof(2, Role::kChunk)) == Role::kNobody);
  CHECK_FALSE(cluster.pin(2, Role::kChunk).has_value());
}

TEST_CASE("trust: who knows only the first authority follows to the next, which outlasts it") {
  SecureCluster cluster;
  const TlsProof old = cluster.proof(2, Role::kChunk);
  const auto lagging = Trust::of_server(cluster.certify(3, Role::kChunk));
  REQUIRE(cluster.replace_authority(50));
  const TlsProof fresh = cluster.proof(4, Role::kChunk);
  CHECK(lagging->identify(&fresh).role == Role::kChunk);
  CHECK(cluster.role_of(old) == Role::kChunk);
  retire_authorities(cluster.state);
  CHECK(cluster.role_of(old) == Role::kNobody);
  CHECK(cluster.role_of(fresh) == Role::kChunk);
  CHECK_EQ(bootstrap_state(cluster.foundation, Mode::kRequire, {}).fingerprints(),
           cluster.state.fingerprints());
}

TEST_CASE("trust: an access key recognises its own cluster, and no other") {
  const SecureCluster cluster;
  const SecureCluster other(101);
  const TlsProof server = cluster.proof(1, Role::kMetadata);
  const std::string endorsement = cluster.foundation.root_keys.front().endorsement;
  CHECK(root_client()->check_server(server, endorsement).has_value());
  CHECK_FALSE(root_client()->check_server(server, "").has_value());
  CHECK_FALSE(
      root_client()->check_server(other.proof(1, Role::kMetadata), endorsement).has_value());
  CHECK_FALSE(root_client(std::string(40, 'x'))->check_server(server, endorsement).has_value());
  CHECK(cluster.role_of(root_client()->identity()->proof) == Role::kAdmin);
  CHECK_FALSE(Trust::of_client({.access_key = "ROOT", .secret = "short"}).has_value());
}

TEST_CASE("trust: only metadata servers can make the key of a chunk server's capabilities") {
  SecureCluster cluster;
  REQUIRE(cluster.pin(2, Role::kChunk));
  REQUIRE(cluster.pin(3, Role::kChunk));
  ServerCredentials credentials = cluster.certify(1, Role::kMetadata);
  CHECK(Trust::of_server(credentials)->capability_key_for(NodeId(2)) == nullptr);
  credentials.cluster_secret = cluster.foundation.secret;
  const auto leader = Trust::of_server(credentials);
  const crypto::Key tag = crypto::Mac(capability_key(cluster.foundation.seed, key_of(2))).of("x");
  CHECK_EQ(leader->capability_key_for(NodeId(2))->of("x"), tag);
  CHECK_NE(leader->capability_key_for(NodeId(3))->of("x"), tag);
  CHECK_FALSE(cluster.state.encode().contains(crypto::view(cluster.foundation.seed)));
}

}  // namespace
}  // namespace dogfs::trust::testing
