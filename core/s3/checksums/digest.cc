#include "core/s3/checksums/digest.h"

#include <array>

#include <isa-l/crc.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <xxhash.h>

#include "core/base/check.h"
#include "core/base/checksum.h"
#include "core/crypto/mac.h"
#include "core/http/headers.h"
#include "core/s3/checksums/crc64_nvme.h"

namespace dogfs::s3 {
namespace {

struct Name {
  Algorithm algorithm;
  std::string_view name;
};
constexpr std::array kChecksumNames = {Name{Algorithm::kCrc32, "crc32"},
                                       Name{Algorithm::kCrc32c, "crc32c"},
                                       Name{Algorithm::kCrc64Nvme, "crc64nvme"},
                                       Name{Algorithm::kSha1, "sha1"},
                                       Name{Algorithm::kSha256, "sha256"},
                                       Name{Algorithm::kSha512, "sha512"},
                                       Name{Algorithm::kMd5, "md5"},
                                       Name{Algorithm::kXxHash64, "xxhash64"},
                                       Name{Algorithm::kXxHash3, "xxhash3"},
                                       Name{Algorithm::kXxHash128, "xxhash128"}};

// OpenSSL looks an algorithm up by its name at each use, unless it was fetched.
const EVP_MD* fetched_sha256() {
  static const EVP_MD* const kFetched = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  return kFetched;
}

class MessageDigest final : public Digest {
 public:
  explicit MessageDigest(const EVP_MD* kind) : context_(EVP_MD_CTX_new()) {
    CHECK(context_ != nullptr && EVP_DigestInit_ex(context_.get(), kind, nullptr) == 1);
  }
  void add(std::string_view bytes) override {
    CHECK(EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size()) == 1);
  }
  std::string end() override {
    std::string out(EVP_MAX_MD_SIZE, '\0');
    unsigned int length = 0;
    CHECK(EVP_DigestFinal_ex(context_.get(), reinterpret_cast<unsigned char*>(out.data()),
                             &length) == 1);
    out.resize(length);
    return out;
  }

 private:
  struct Free {
    void operator()(EVP_MD_CTX* context) const { EVP_MD_CTX_free(context); }
  };
  std::unique_ptr<EVP_MD_CTX, Free> context_;
};

uint64_t crc32(std::string_view bytes, uint64_t before) {
  const auto* data = reinterpret_cast<const unsigned char*>(bytes.data());
  return crc32_gzip_refl(static_cast<uint32_t>(before), data, bytes.size());
}

uint64_t crc32_castagnoli(std::string_view bytes, uint64_t before) {
  return crc32c(as_bytes(bytes), static_cast<uint32_t>(before));
}

std::string hmac(const EVP_MD* kind, std::string_view key, std::string_view text) {
  std::string out(EVP_MAX_MD_SIZE, '\0');
  unsigned int length = 0;
  CHECK(HMAC(kind, key.data(), static_cast<int>(key.size()),
             reinterpret_cast<const unsigned char*>(text.data()), text.size(),
             reinterpret_cast<unsigned char*>(out.data()), &length) != nullptr);
  out.resize(length);
  return out;
}

std::string big_endian(uint64_t value, size_t width = sizeof(uint64_t)) {
  std::string out;
  for (size_t i = width; i-- > 0;) out += static_cast<char>(value >> (8 * i));
  return out;
}

class XxHash64 final : public Digest {
 public:
  XxHash64() : state_(XXH64_createState(), XXH64_freeState) {
    CHECK(state_ != nullptr && XXH64_reset(state_.get(), 0) == XXH_OK);
  }
  void add(std::string_view bytes) override {
    CHECK(XXH64_update(state_.get(), bytes.data(), bytes.size()) == XXH_OK);
  }
  std::string end() override { return big_endian(XXH64_digest(state_.get())); }

 private:
  std::unique_ptr<XXH64_state_t, decltype(&XXH64_freeState)> state_;
};

// Both widths of XXH3 have the same state, and differ only in their last step.
class XxHash3 final : public Digest {
 public:
  explicit XxHash3(bool wide) : state_(XXH3_createState(), XXH3_freeState), wide_(wide) {
    CHECK(state_ != nullptr && XXH3_64bits_reset(state_.get()) == XXH_OK);
  }
  void add(std::string_view bytes) override {
    CHECK(XXH3_64bits_update(state_.get(), bytes.data(), bytes.size()) == XXH_OK);
  }
  std::string end() override {
    if (!wide_) return big_endian(XXH3_64bits_digest(state_.get()));
    const XXH128_hash_t hash = XXH3_128bits_digest(state_.get());
    return big_endian(hash.high64) + big_endian(hash.low64);
  }

 private:
  std::unique_ptr<XXH3_state_t, decltype(&XXH3_freeState)> state_;
  const bool wide_;
};

class Crc final : public Digest {
 public:
  using Function = uint64_t (*)(std::string_view bytes, uint64_t before);
  Crc(Function function, size_t width) : function_(function), width_(width) {}
  void add(std::string_view bytes) override { value_ = function_(bytes, value_); }
  std::string end() override { return big_endian(value_, width_); }

 private:
  const Function function_;
  const size_t width_;  // the size of the CRC in bytes
  uint64_t value_ = 0;
};

}  // namespace

std::unique_ptr<Digest> Digest::make(Algorithm algorithm) {
  switch (algorithm) {
    case Algorithm::kMd5: return std::make_unique<MessageDigest>(EVP_md5());
    case Algorithm::kSha1: return std::make_unique<MessageDigest>(EVP_sha1());
    case Algorithm::kSha256: return std::make_unique<MessageDigest>(fetched_sha256());
    case Algorithm::kSha512: return std::make_unique<MessageDigest>(EVP_sha512());
    case Algorithm::kXxHash64: return std::make_unique<XxHash64>();
    case Algorithm::kXxHash3: return std::make_unique<XxHash3>(false);
    case Algorithm::kXxHash128: return std::make_unique<XxHash3>(true);
    case Algorithm::kCrc32: return std::make_unique<Crc>(crc32, sizeof(uint32_t));
    case Algorithm::kCrc32c: return std::make_unique<Crc>(crc32_castagnoli, sizeof(uint32_t));
    case Algorithm::kCrc64Nvme: return std::make_unique<Crc>(crc64_nvme, sizeof(uint64_t));
  }
  CHECK(false, "no such algorithm");
  return nullptr;
}

std::string Digest::of(Algorithm algorithm, std::string_view bytes) {
  const auto digest = make(algorithm);
  digest->add(bytes);
  return digest->end();
}

std::string_view checksum_name(Algorithm algorithm) {
  for (const Name& row : kChecksumNames)
    if (row.algorithm == algorithm) return row.name;
  return {};
}

std::optional<Algorithm> parse_checksum_name(std::string_view name) {
  for (const Name& row : kChecksumNames)
    if (row.name == http::lower_case(name)) return row.algorithm;
  return std::nullopt;
}

std::string hmac_sha256(std::string_view key, std::string_view text) {
  return std::string(crypto::view(crypto::Mac(key).of(text)));
}

std::string hmac_sha1(std::string_view key, std::string_view text) {
  return hmac(EVP_sha1(), key, text);
}

std::string to_hex(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string out;
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    out += kDigits[byte >> 4];
    out += kDigits[byte & 15];
  }
  return out;
}

std::string to_base64(std::string_view bytes) {
  std::string out((bytes.size() + 2) / 3 * 4 + 1, '\0');  // OpenSSL appends a NUL
  const int length = EVP_EncodeBlock(reinterpret_cast<unsigned char*>(out.data()),
                                     reinterpret_cast<const unsigned char*>(bytes.data()),
                                     static_cast<int>(bytes.size()));
  out.resize(static_cast<size_t>(length));
  return out;
}

// OpenSSL decodes whole groups of four digits, and counts the padding as bytes.
std::optional<std::string> from_base64(std::string_view text) {
  if (text.size() % 4 != 0) return std::nullopt;
  std::string out(text.size() / 4 * 3, '\0');
  const int length = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(out.data()),
                                     reinterpret_cast<const unsigned char*>(text.data()),
                                     static_cast<int>(text.size()));
  if (length < 0) return std::nullopt;
  const size_t padding = text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0;
  out.resize(static_cast<size_t>(length) - padding);
  return out;
}

bool equal_secrets(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

}  // namespace dogfs::s3
