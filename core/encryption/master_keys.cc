#include "core/encryption/master_keys.h"

#include <algorithm>
#include <optional>

#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/saved_text.h"
#include "core/crypto/aead.h"
#include "core/crypto/mac.h"

namespace dogfs::encryption {
namespace {

// Key services print a 32-byte key as 43 base64 digits and one padding sign.
std::optional<std::string> key_from_base64(std::string_view text) {
  constexpr std::string_view kDigits =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  if (text.size() != 44 || !text.ends_with('=')) return std::nullopt;
  std::string bytes;
  uint32_t bits = 0;
  uint32_t count = 0;
  for (const char digit : text.substr(0, 43)) {
    if (!kDigits.contains(digit)) return std::nullopt;
    bits = (bits & 0xff) << 6 | static_cast<uint32_t>(kDigits.find(digit));
    count += 6;
    if (count < 8) continue;
    count -= 8;
    bytes += static_cast<char>(bits >> count);
  }
  return bytes;
}

std::string associated_data_of(const metadata::RingKey& row) {
  return fmt::format("dogfs ring key {} {}", row.id, row.name);
}

crypto::Key wrapping_key(const crypto::Key& master) {
  return crypto::derive(crypto::view(master), "dogfs ring wrapping");
}

}  // namespace

uint64_t fingerprint_of(const crypto::Key& key) {
  const crypto::Key derived = crypto::derive(crypto::view(key), "dogfs key fingerprint");
  return std::max<uint64_t>(1, Decoder(crypto::view(derived)).u64());
}

Result<MasterKeys> MasterKeys::parse(std::string_view text) {
  MasterKeys out;
  TRY(lines, parse_text_lines(text));
  for (const auto& [number, whole] : lines) {
    const std::string_view line =
        trim_secret_value(std::string_view(whole).substr(0, whole.find('#')));
    const auto bytes = line.ends_with('=') ? key_from_base64(line) : crypto::from_hex(line);
    const auto key = crypto::key_from(bytes.value_or(""));
    if (!key)
      return fail(Code::kInvalid,
                  "line {} is no master key, which is 32 bytes in hexadecimal digits or base64; "
                  "make one with: dogfs admin key new-master FILE",
                  number);
    out.keys_.push_back(*key);
  }
  if (out.empty() || out.keys_.size() > metadata::kMasterKeysMax)
    return fail(Code::kInvalid, "it holds {} master keys; 1 to {} are allowed", out.keys_.size(),
                metadata::kMasterKeysMax);
  return out;
}

std::vector<uint64_t> MasterKeys::fingerprints() const {
  std::vector<uint64_t> out(keys_.size());
  std::ranges::transform(keys_, out.begin(), fingerprint_of);
  return out;
}

void MasterKeys::retain(const MasterKeys& former, uint64_t needed) {
  const size_t most = keys_.size() + metadata::kMasterKeysMax;
  for (const crypto::Key& key : former.keys_)
    if (std::ranges::count(keys_, key) == 0 &&
        (keys_.size() < most || fingerprint_of(key) == needed))
      keys_.push_back(key);
}

void MasterKeys::wrap(metadata::RingKey& row, const crypto::Key& key, uint64_t master,
                      const crypto::Key& random) const {
  const auto wrapper = std::ranges::find(keys_, master, fingerprint_of);
  CHECK(wrapper != keys_.end(), "master key {:016x} is not held", master);
  crypto::Nonce nonce{};
  std::copy_n(random.begin(), nonce.size(), nonce.begin());
  row.fingerprint = fingerprint_of(key);
  row.master = master;
  row.wrapped =
      crypto::wrap(wrapping_key(*wrapper), nonce, associated_data_of(row), crypto::view(key));
}

Result<crypto::Key> MasterKeys::unwrap(const metadata::RingKey& row) const {
  const auto master = std::ranges::find(keys_, row.master, fingerprint_of);
  if (master == keys_.end())
    return fail(Code::kNotFound, "master key {:016x} is missing", row.master);
  const auto bytes = crypto::unwrap(wrapping_key(*master), associated_data_of(row), row.wrapped);
  const auto key = crypto::key_from(bytes.value_or(""));
  if (key && fingerprint_of(*key) == row.fingerprint) return *key;
  return fail(Code::kCorrupt, "key {} of the ring is damaged", row.id);
}

}  // namespace dogfs::encryption
