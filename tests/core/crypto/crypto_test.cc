// Tests the crypto wrappers against published vectors, and against every changed bit.
#include "core/crypto/aead.h"
#include "core/crypto/mac.h"
#include "core/crypto/sealing.h"
#include "core/crypto/signing.h"

#include "tests/doctest.h"

namespace dogfs::crypto {
namespace {

std::string unhex(std::string_view text) { return from_hex(text).value_or("not hexadecimal"); }

TEST_CASE("crypto: HMAC gives case 2 of RFC 4231, each time") {
  const Mac mac("Jefe");
  for (int i = 0; i < 2; ++i)
    CHECK_EQ(to_hex(view(mac.of("what do ya want for nothing?"))),
             "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843");
}

TEST_CASE("crypto: HKDF gives cases 1 and 3 of RFC 5869") {
  const std::string secret(22, '\x0b');
  CHECK_EQ(to_hex(view(
               derive(secret, unhex("000102030405060708090a0b0c"), unhex("f0f1f2f3f4f5f6f7f8f9")))),
           "3cb25f25faacd57a90434f64d0362f2a2d2d0a90cf1a5a4c5db02d56ecc4c5bf");
  CHECK_EQ(to_hex(view(derive(secret, ""))),
           "8da4e775a563c18f715f802a063c5a31b8a11f5c5ee1879ec3454e5f3c738d2d");
}

TEST_CASE("crypto: Ed25519 gives test 1 of RFC 8032") {
  const Key seed =
      key_from(unhex("9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60"))
          .value_or(Key{});
  const Key key = public_key(seed);
  CHECK_EQ(to_hex(view(key)), "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a");
  const std::string signature = sign(seed, "");
  CHECK(to_hex(signature).starts_with("e5564300c360ac729086e2cc806e828a"));
  CHECK(verify(key, "", signature));
  CHECK_FALSE(verify(key, "x", signature));
  CHECK_FALSE(verify(key, "", signature.substr(1)));
  CHECK_FALSE(verify(key, "", ""));
}

TEST_CASE("crypto: AES-256-GCM gives test case 14 of its specification") {
  CHECK_EQ(to_hex(wrap({}, {}, "", std::string(16, '\0')).substr(kNonceBytes)),
           "cea7403d4d606b6e074ec5d3baf39d18d0d1c8a799996bf0265b98b5d48ab919");
}

TEST_CASE("crypto: a wrapped secret opens only unchanged, with its key and what is bound to it") {
  const std::string wrapped = wrap({1}, {2}, "owner", "secret");
  CHECK(unwrap({1}, "owner", wrapped) == "secret");
  CHECK_FALSE(unwrap({2}, "owner", wrapped).has_value());
  CHECK_FALSE(unwrap({1}, "other", wrapped).has_value());
  for (size_t bit = 0; bit < 8 * wrapped.size(); ++bit) {
    std::string changed = wrapped;
    changed[bit / 8] = static_cast<char>(changed[bit / 8] ^ (1 << (bit % 8)));
    CHECK_FALSE(unwrap({1}, "owner", changed).has_value());
    CHECK_FALSE(unwrap({1}, "owner", wrapped.substr(0, bit / 8)).has_value());
  }
}

TEST_CASE(
    "crypto: a sealed secret opens only unchanged, for its recipient and what is bound to it") {
  for (uint8_t seed = 1; seed < 16; ++seed)
    CHECK(unseal({seed}, "",
                 encrypt_for_recipient(public_key({seed}), {0, seed}, "", "secret").value()) ==
          "secret");
  const std::string sealed = encrypt_for_recipient(public_key({1}), {2}, "owner", "secret").value();
  CHECK_FALSE(unseal({3}, "owner", sealed).has_value());
  CHECK_FALSE(unseal({1}, "other", sealed).has_value());
  for (size_t byte = 0; byte < sealed.size(); ++byte) {
    std::string changed = sealed;
    changed[byte] = static_cast<char>(changed[byte] ^ 0x80);
    CHECK_FALSE(unseal({1}, "owner", changed).has_value());
    CHECK_FALSE(unseal({1}, "owner", sealed.substr(0, byte)).has_value());
  }
}

TEST_CASE("crypto: nothing is sealed for a point of small order") {
  for (const Key& point : {Key{0}, Key{1}})
    CHECK_FALSE(encrypt_for_recipient(point, {2}, "", "secret").has_value());
}

TEST_CASE("crypto: hexadecimal text has two digits for each byte, and nothing else") {
  CHECK(from_hex("00fF") == std::string("\0\xff", 2));
  for (const std::string_view text : {"0", "0g", "-1", "+1", " 1", "0x"})
    CHECK_FALSE(from_hex(text).has_value());
}

}  // namespace
}  // namespace dogfs::crypto
