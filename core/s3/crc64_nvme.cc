#include "core/s3/crc64_nvme.h"

#include <array>
#include <bit>
#include <cstring>

namespace dogfs::s3 {
namespace {

constexpr size_t kStride = 8;  // bytes that one step takes
using Table = std::array<std::array<uint64_t, 256>, kStride>;

// tables[n][b]: what a byte b adds that n bytes follow.
constexpr Table make_tables() {
  Table tables{};
  for (uint64_t byte = 0; byte < 256; ++byte) {
    uint64_t value = byte;
    for (int bit = 0; bit < 8; ++bit)
      value = (value >> 1) ^ ((value & 1) != 0 ? kCrc64NvmePolynomial : 0);
    tables[0][byte] = value;
  }
  for (size_t n = 1; n < kStride; ++n)
    for (size_t byte = 0; byte < 256; ++byte) {
      const uint64_t before = tables[n - 1][byte];
      tables[n][byte] = (before >> 8) ^ tables[0][before & 255];
    }
  return tables;
}

constexpr Table kTables = make_tables();

// The product of two polynomials modulo that of the CRC, all reflected: bit 63 (or 31) is x^0.
uint64_t multiply(uint64_t polynomial, uint64_t top, uint64_t a, uint64_t b) {
  uint64_t product = 0;
  for (uint64_t bit = top; bit != 0; bit >>= 1) {
    if ((a & bit) != 0) product ^= b;
    b = (b >> 1) ^ ((b & 1) != 0 ? polynomial : 0);
  }
  return product;
}

}  // namespace

uint64_t crc64_nvme(std::string_view bytes, uint64_t before) {
  uint64_t crc = ~before;
  while (bytes.size() >= kStride) {
    uint64_t word = 0;
    std::memcpy(&word, bytes.data(), kStride);
    if constexpr (std::endian::native == std::endian::big) word = __builtin_bswap64(word);
    word ^= crc;
    crc = 0;
    for (size_t i = 0; i < kStride; ++i) crc ^= kTables[kStride - 1 - i][word >> (8 * i) & 255];
    bytes.remove_prefix(kStride);
  }
  for (const char c : bytes)
    crc = (crc >> 8) ^ kTables[0][(crc ^ static_cast<unsigned char>(c)) & 255];
  return ~crc;
}

// a times x^(8 * b_bytes), by squares, and b.
uint64_t crc_combine(uint64_t polynomial, uint64_t a, uint64_t b, uint64_t b_bytes) {
  const uint64_t top = polynomial >> 32 == 0 ? uint64_t{1} << 31 : uint64_t{1} << 63;
  uint64_t power = top >> 8;  // x^8
  for (; b_bytes != 0; b_bytes >>= 1) {
    if ((b_bytes & 1) != 0) a = multiply(polynomial, top, power, a);
    power = multiply(polynomial, top, power, power);
  }
  return a ^ b;
}

}  // namespace dogfs::s3
