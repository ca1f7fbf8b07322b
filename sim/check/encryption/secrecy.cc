#include "sim/check/encryption/secrecy.h"

#include <algorithm>

#include "sim/check/content.h"

namespace dogfs::sim {
namespace {

constexpr std::string_view kPlainMark = "~plain text~";
constexpr size_t kPlainMarkEvery = 32;

}  // namespace

Buffer make_marked_bytes(uint64_t length, uint64_t number) {
  std::string bytes(make_bytes(length, number).text());
  for (size_t at = 0; at + kPlainMark.size() <= bytes.size(); at += kPlainMarkEvery)
    std::ranges::copy(kPlainMark, &bytes[at]);
  return Buffer::take(std::move(bytes));
}

void check_secrecy(std::string_view place, std::string_view bytes,
                   std::span<const std::string> keys, Violations& violations) {
  if (const size_t at = bytes.find(kPlainMark); at != std::string_view::npos)
    violations.add(Oracle::kSecrecy, "{} has plain bytes of an encrypted file at {}", place, at);
  for (const std::string& key : keys)
    if (bytes.contains(key)) violations.add(Oracle::kSecrecy, "{} has a plain key", place);
}

}  // namespace dogfs::sim
