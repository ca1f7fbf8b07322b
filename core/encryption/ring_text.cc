#include "core/encryption/ring_text.h"

#include <charconv>
#include <optional>
#include <ranges>

#include "core/base/saved_text.h"
#include "core/crypto/key.h"

namespace dogfs::encryption {
namespace {

constexpr std::string_view kRingLineStart = "ring-key ";

template <class Number>
bool read_number(std::string_view word, Number& number, int base) {
  const char* const end = word.data() + word.size();
  const auto read = std::from_chars(word.data(), end, number, base);
  return read.ec == std::errc() && read.ptr == end;
}

std::optional<metadata::RingKey> parse_ring_line(std::string_view line) {
  std::vector<std::string_view> words;
  for (const auto word : std::views::split(line, ' ')) words.emplace_back(word);
  if (words.size() != 6) return std::nullopt;
  metadata::RingKey key{.name = std::string(words[2]),
                        .wrapped = crypto::from_hex(words[5]).value_or("")};
  const bool sound = read_number(words[1], key.id, 10) &&
                     read_number(words[3], key.fingerprint, 16) &&
                     read_number(words[4], key.master, 16) && !key.wrapped.empty();
  return sound ? std::optional(key) : std::nullopt;
}

}  // namespace

std::string ring_text(const std::vector<metadata::RingKey>& ring) {
  std::string text;
  for (const metadata::RingKey& key : ring)
    text += fmt::format("{}{} {} {:016x} {:016x} {}\n", kRingLineStart, key.id, key.name,
                        key.fingerprint, key.master, crypto::to_hex(key.wrapped));
  return text;
}

Result<std::vector<metadata::RingKey>> parse_ring_text(std::string_view text) {
  std::vector<metadata::RingKey> ring;
  TRY(lines, parse_text_lines(text));
  for (const auto& [number, line] : lines) {
    if (!line.starts_with(kRingLineStart)) continue;
    auto key = parse_ring_line(without_comment(line));
    if (!key) return fail(Code::kInvalid, "the key in line {} is damaged", number);
    ring.push_back(*std::move(key));
  }
  if (ring.empty())
    return fail(Code::kInvalid, "it holds no key ring, as dogfs admin key export writes it");
  return ring;
}

}  // namespace dogfs::encryption
