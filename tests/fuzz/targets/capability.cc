// Fuzzes the user input that chunk servers and the leader parse: capabilities, receipts and the
// places of a block. The first byte of an input chooses among them.
#include "core/base/check.h"
#include "core/base/coding.h"
#include "nodes/capability/capability_guard.h"
#include "nodes/capability/places.h"
#include "nodes/capability/receipt.h"

#include "tests/fuzz/targets/targets.h"

namespace dogfs::fuzz {
namespace {

constexpr crypto::Key kHolder{2};
const capability::Capability kGiven{.kind = capability::Kind::kPart,
                                    .shard = {BlockId(9), 1, Generation(1)},
                                    .range = {100, 50},
                                    .epoch = 7,
                                    .terms = capability::encode_range_terms({300, 150}, "places")};

std::span<const crypto::Mac> server_keys() {
  static const crypto::Mac kKey(crypto::Key{1});
  return {&kKey, 1};
}

// Applies `input` as changes to `genuine`, so that the fuzzer starts from a valid signature.
std::string altered(std::string genuine, std::string_view input) {
  if (input.size() > genuine.size()) genuine.resize(input.size());
  for (size_t i = 0; i < input.size(); ++i) genuine[i] = static_cast<char>(genuine[i] ^ input[i]);
  return genuine;
}

bool read_capability(std::string_view bytes) {
  static const std::string kGenuine = sign(kGiven, server_keys().front(), kHolder);
  CHECK(!capability::verify(bytes, server_keys(), kHolder) || bytes == kGenuine);
  const std::string shown = altered(kGenuine, bytes);
  const auto verified = capability::verify(shown, server_keys(), kHolder);
  CHECK(verified.has_value() == (shown == kGenuine));
  CHECK(!verified || *verified == kGiven);
  return verified.has_value();
}

bool check_request(std::string_view bytes) {
  using capability::Operation;
  Decoder in(bytes);
  const auto operation = static_cast<Operation>(in.u8() % (static_cast<int>(Operation::kSeal) + 1));
  const ec::ByteRange range{in.u64(), in.u64()};
  const uint64_t epoch = in.u64();
  const std::string_view terms = in.raw(in.remaining());
  if (!check_use(kGiven, {operation, kGiven.shard, range, terms}, epoch)) return false;
  const auto within = [&](uint64_t begin, uint64_t end) {
    return range.offset >= begin && range.offset <= end && range.length <= end - range.offset;
  };
  CHECK(epoch <= kGiven.epoch + 1);
  CHECK(operation == Operation::kStat || (operation == Operation::kRead && within(100, 150)) ||
        (operation == Operation::kRebuild && within(300, 450) && terms == "places"));
  return true;
}

bool read_receipt(std::string_view bytes) {
  const capability::Receipt receipt{BlockId(9), {100, 50}, kHolder};
  static const std::string kGenuine = sign(receipt, NodeId(3), server_keys());
  const std::string shown = altered(kGenuine, bytes);
  const bool proved =
      capability::signer_of(shown) && verify_receipt(shown, receipt, server_keys().front());
  CHECK(!proved || shown.contains(kGenuine.substr(sizeof(NodeId))));
  return proved;
}

bool read_places(std::string_view bytes) {
  const auto block = capability::decode_shard_locations(bytes);
  if (block)
    CHECK(capability::decode_shard_locations(capability::encode_shard_locations(*block)) == *block);
  return block.has_value();
}

}  // namespace

bool fuzz_capability(std::string_view bytes) {
  if (bytes.empty()) return false;
  switch (bytes.front()) {
    case 'c': return read_capability(bytes.substr(1));
    case 'u': return check_request(bytes.substr(1));
    case 'r': return read_receipt(bytes.substr(1));
    default: return read_places(bytes.substr(1));
  }
}

}  // namespace dogfs::fuzz
