#include "core/base/checksum_combine.h"

#include <algorithm>
#include <array>

namespace dogfs {
namespace {

// Polynomials over GF(2) modulo Castagnoli's, bits reflected: the highest bit
// is the term x^0.
constexpr uint32_t kPolynomial = 0x82f63b78;
constexpr uint32_t kOne = uint32_t{1} << 31;

constexpr uint32_t product(uint32_t a, uint32_t b) {
  uint32_t sum = 0;
  for (uint32_t term = kOne; term != 0; term >>= 1) {
    if (a & term) sum ^= b;
    b = b & 1 ? (b >> 1) ^ kPolynomial : b >> 1;
  }
  return sum;
}

// x^(8 * 2^i): what 2^i zero bytes multiply a register with.
constexpr std::array<uint32_t, 64> kZeros = [] {
  std::array<uint32_t, 64> powers{};
  powers[0] = kOne >> 8;
  for (size_t i = 1; i < powers.size(); ++i) powers[i] = product(powers[i - 1], powers[i - 1]);
  return powers;
}();

// The part of a checksum that what stands in front leaves in it after so many
// more bytes.
uint32_t shifted(uint32_t crc, uint64_t bytes) {
  for (size_t i = 0; bytes != 0 && crc != 0; ++i, bytes >>= 1)
    if (bytes & 1) crc = product(kZeros[i], crc);
  return crc;
}

}  // namespace

uint32_t crc32c_combine(uint32_t a, uint32_t b, uint64_t b_bytes) {
  return shifted(a, b_bytes) ^ b;
}

uint32_t crc32c_behind(uint32_t a, uint32_t joined, uint64_t b_bytes) {
  return shifted(a, b_bytes) ^ joined;
}

ChecksumWithPart crc32c_with_part(ByteView bytes, ByteView part, uint32_t before) {
  const auto offset = static_cast<size_t>(part.data() - bytes.data());
  const uint32_t in_front = crc32c(bytes.first(offset), before);
  const uint32_t through = crc32c(part, in_front);
  return {.whole = crc32c(bytes.subspan(offset + part.size()), through),
          .part = crc32c_behind(in_front, through, part.size())};
}

std::vector<uint32_t> crc32c_pieces(ByteView bytes) {
  std::vector<uint32_t> pieces;
  pieces.reserve(bytes.size() / kChecksumPieceBytes + 1);
  while (!bytes.empty()) {
    const ByteView piece = bytes.first(std::min(bytes.size(), kChecksumPieceBytes));
    pieces.push_back(crc32c(piece));
    bytes = bytes.subspan(piece.size());
  }
  return pieces;
}

uint32_t crc32c_join(std::span<const uint32_t> pieces, uint64_t bytes) {
  uint32_t all = 0;
  for (const uint32_t piece : pieces) {
    const uint64_t length = std::min<uint64_t>(bytes, kChecksumPieceBytes);
    all = crc32c_combine(all, piece, length);
    bytes -= length;
  }
  return all;
}

}  // namespace dogfs
