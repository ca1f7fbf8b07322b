#include "core/encryption/given_up_keys.h"

#include "core/base/coding.h"

namespace dogfs::encryption {
namespace {

constexpr std::string_view kGivenUpMark = "lost";
constexpr size_t kGivenUpHeadBytes = kGivenUpMark.size() + sizeof(uint64_t);
constexpr size_t kWrappingBytes = 12 + 32 + 16;  // nonce, key and tag
static_assert(kGivenUpHeadBytes + kWrappingBytes <= metadata::kWrappedKeyBytesMax);

}  // namespace

bool is_given_up(const metadata::RingKey& row) {
  return row.wrapped.size() == kGivenUpHeadBytes + kWrappingBytes &&
         row.wrapped.starts_with(kGivenUpMark);
}

metadata::RingKey abandoned_key_row(metadata::RingKey row, uint64_t master) {
  if (!is_given_up(row))
    row.wrapped = Encoder().raw(kGivenUpMark).u64(row.master).raw(row.wrapped).bytes();
  row.master = master;
  return row;
}

metadata::RingKey row_before_abandonment(metadata::RingKey row) {
  if (!is_given_up(row)) return row;
  row.master = Decoder(std::string_view(row.wrapped).substr(kGivenUpMark.size())).u64();
  row.wrapped.erase(0, kGivenUpHeadBytes);
  return row;
}

}  // namespace dogfs::encryption
