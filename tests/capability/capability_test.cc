// Capabilities as the leader issues them and as a chunk server checks them.
#include <map>
#include <set>

#include "core/crypto/signing.h"
#include "core/namespace/state_machine.h"
#include "nodes/capability/capability_guard.h"
#include "nodes/capability/places.h"
#include "nodes/capability/receipt.h"
#include "nodes/metadata/security/capability_issuer.h"

#include "tests/secure_cluster.h"

#include "tests/doctest.h"

namespace dogfs::capability {
namespace {

using metadata::LocatedBlock;
using trust::Role;
using trust::testing::key_of;

constexpr uint8_t kFirstServer = 10;
constexpr uint8_t kServers = 5;
constexpr uint32_t kChecksum = 0x1234;
const trust::Principal kEve{.role = Role::kStranger, .key = key_of(50)};
const trust::Principal kBob{.role = Role::kStranger, .key = key_of(51)};

// A leader that issues capabilities, and one chunk server per shard that checks them.
class Servers {
 public:
  Servers() {
    cluster_.state.capability_epoch = 7;
    for (uint8_t i = 0; i < kServers; ++i) REQUIRE(cluster_.pin(kFirstServer + i, Role::kChunk));
    auto leader = cluster_.certify(1, Role::kMetadata);
    leader.cluster_secret = cluster_.foundation.secret;
    leader_ = trust::Trust::of_server(leader);
    for (uint8_t i = 0; i < kServers; ++i) {
      auto own = cluster_.certify(kFirstServer + i, Role::kChunk);
      own.capability_keys = {
          trust::capability_key(cluster_.foundation.seed, key_of(kFirstServer + i))};
      chunk_.push_back(trust::Trust::of_server(own));
    }
  }

  CapabilityIssuer issuer(const trust::Principal& caller) const {
    return {leader_.get(), machine_.tables(), caller};
  }
  trust::Trust& chunk(uint32_t shard) const { return *chunk_[shard]; }
  CapabilityGuard guard(uint32_t shard, const trust::Principal& caller = kEve) const {
    return {&chunk(shard), caller};
  }
  metadata::FileLocation granted(std::vector<LocatedBlock> blocks,
                                 const trust::Principal& caller = kEve) const {
    metadata::Answer answer = metadata::FileLocation{.blocks = std::move(blocks)};
    issuer(caller).grant(answer);
    return std::get<metadata::FileLocation>(answer);
  }
  // Returns the server's error for a read with that shard's capability, or "" if it is allowed.
  std::string read(const LocatedBlock& block, uint32_t shard, ec::ByteRange range,
                   const trust::Principal& caller = kEve) const {
    const auto checked =
        guard(shard, caller)
            .check(block.shards[shard].capability,
                   {.shard = {block.block, shard, block.generation}, .range = range});
    return checked ? "" : checked.error().message;
  }

 private:
  trust::testing::SecureCluster cluster_;
  metadata::StateMachine machine_;
  std::shared_ptr<trust::Trust> leader_;
  std::vector<std::shared_ptr<trust::Trust>> chunk_;
};

LocatedBlock located(std::string_view policy, uint64_t block_length, ec::ByteRange of_file) {
  LocatedBlock block{.length = of_file.length,
                     .block_offset = of_file.offset,
                     .block = BlockId(9),
                     .generation = Generation(1),
                     .block_length = block_length,
                     .policy = placement::Policy::parse(policy).value(),
                     .cell_bytes = 4,
                     .digest = Sha256::of("all bytes")};
  for (uint32_t i = 0; i < block.policy.width(); ++i)
    block.shards.push_back(
        {.index = i, .node = NodeId(kFirstServer + i), .address = "a:1", .checksum = kChecksum});
  return block;
}

// Returns the block offsets of all bytes that the capabilities allow; -1 for parity and padding.
std::multiset<int64_t> readable(const Servers& servers, const LocatedBlock& block) {
  const uint32_t k = block.policy.data_shards();
  const auto layout =
      ec::StripeLayout::create({k, block.policy.parity_shards(), 4}, block.block_length).value();
  std::multiset<int64_t> offsets;
  for (uint32_t shard = 0; shard < block.shards.size(); ++shard) {
    for (uint64_t at = 0; at <= layout.shard_length(); ++at) {
      if (!servers.read(block, shard, {at, 1}).empty()) continue;
      const auto offset = shard < k ? layout.block_offset(shard, at) : std::nullopt;
      offsets.insert(offset ? static_cast<int64_t>(*offset) : -1);
    }
  }
  return offsets;
}

TEST_CASE("capability: every part of a coded block gives its own bytes and no others") {
  const Servers servers;
  constexpr uint64_t kLength = 29;  // two stripes, a short one, and padding
  for (uint64_t begin = 0; begin < kLength; ++begin) {
    std::multiset<int64_t> own;
    for (uint64_t end = begin + 1; end <= kLength && end - begin < kLength; ++end) {
      own.insert(static_cast<int64_t>(end - 1));
      const auto part = servers.granted({located("rs-3-2", kLength, {begin, end - begin})});
      REQUIRE(readable(servers, part.blocks.front()) == own);
    }
  }
}

TEST_CASE("capability: each replica gives a part, and each shard a whole block") {
  const Servers servers;
  const LocatedBlock part = servers.granted({located("rep-3", 30, {10, 5})}).blocks.front();
  const LocatedBlock whole = servers.granted({located("rs-3-2", 30, {0, 30})}).blocks.front();
  CHECK_EQ(servers.read(part, 2, {10, 5}), "");
  for (const ec::ByteRange range :
       {ec::ByteRange{9, 2}, {14, 2}, {11, UINT64_MAX}, {UINT64_MAX, 12}})
    CHECK(servers.read(part, 2, range).contains("another range"));
  CHECK_EQ(servers.read(whole, 4, {0, 10}), "");
  CHECK_EQ(whole.shards[4].checksum, kChecksum);
  CHECK(whole.digest.has_value());
}

TEST_CASE("capability: a part tells no checksum and no digest, and its server still compares") {
  const Servers servers;
  const LocatedBlock part = servers.granted({located("rs-3-2", 30, {10, 5})}).blocks.front();
  const chunk::ShardName name{part.block, 1, part.generation};
  CHECK_FALSE(part.digest.has_value());
  CHECK_NE(part.shards[1].checksum, kChecksum);
  CHECK(servers.guard(1).hides(part.shards[1].checksum, name, kChecksum));
  CHECK_FALSE(servers.guard(1).hides(part.shards[1].checksum, name, kChecksum + 1));
  CHECK_EQ(servers.guard(1).hide(part.shards[1].capability, name, kChecksum),
           part.shards[1].checksum);
}

TEST_CASE("capability: a rebuild keeps to the part, and to the places that the leader gave") {
  const Servers servers;
  LocatedBlock part = servers.granted({located("rs-3-2", 30, {10, 5})}).blocks.front();
  const auto allowed = [&](ec::ByteRange range) {
    const std::string places = encode_shard_locations(part);
    const CapabilityUse use{Operation::kRebuild, {part.block, 4, part.generation}, range, places};
    return servers.guard(4).check(part.shards[4].capability, use).has_value();
  };
  CHECK(allowed({10, 5}));
  CHECK_FALSE(allowed({10, 6}));
  CHECK_EQ(encode_shard_locations(decode_shard_locations(encode_shard_locations(part)).value()),
           encode_shard_locations(part));
  part.shards[0].address = "elsewhere:1";
  CHECK_FALSE(allowed({10, 5}));
}

TEST_CASE("capability: a refusal says which proof was wrong") {
  const Servers servers;
  const LocatedBlock block = servers.granted({located("rs-3-2", 30, {0, 30})}).blocks.front();
  const auto with = [&](std::string capability) {
    LocatedBlock changed = block;
    changed.shards[0].capability = std::move(capability);
    return servers.read(changed, 0, {0, 1});
  };
  CHECK(with("").contains("no capability"));
  CHECK(with("x").contains("malformed"));
  CHECK(with(block.shards[1].capability).contains("another server"));
  CHECK(servers.read(block, 0, {0, 1}, kBob).contains("another client"));
  LocatedBlock other = block;
  other.generation = Generation(2);
  CHECK(servers.read(other, 0, {0, 1}).contains("another block"));
  const auto write = servers.guard(0).check(
      block.shards[0].capability, {Operation::kWrite, {block.block, 0, block.generation}});
  CHECK(write.error().message.contains("operation write"));
  for (size_t at = 0; at < block.shards[0].capability.size(); ++at) {
    std::string flipped = block.shards[0].capability;
    flipped[at] ^= 1;
    CHECK_NE(with(flipped), "");
  }
}

TEST_CASE("capability: it lasts until the second epoch after its own, and one renewal of the key") {
  const Servers servers;
  const LocatedBlock block = servers.granted({located("rep-1", 30, {0, 30})}).blocks.front();
  trust::ServerCredentials held = servers.chunk(0).credentials();
  for (const auto& [epoch, valid] : std::map<uint64_t, bool>{{0, true}, {8, true}, {9, false}}) {
    held.state.capability_epoch = epoch;
    servers.chunk(0).replace(held);
    CHECK_EQ(servers.read(block, 0, {0, 1}).contains("expired"), !valid);
  }
  held.state.capability_epoch = 7;
  held.capability_keys.insert(held.capability_keys.begin(), crypto::Key{1});
  servers.chunk(0).replace(held);
  CHECK_EQ(servers.read(block, 0, {0, 1}), "");
  held.capability_keys.pop_back();
  servers.chunk(0).replace(held);
  CHECK(servers.read(block, 0, {0, 1}).contains("wrong signature"));
}

TEST_CASE("capability: the root key and callers of an open cluster neither get nor need any") {
  const Servers servers;
  const LocatedBlock block = located("rs-3-2", 30, {10, 5});
  for (const trust::Principal& caller :
       {trust::Principal{}, {.role = Role::kAdmin, .key = key_of(52), .pinned = true}}) {
    CHECK(servers.granted({block}, caller).blocks.front() == block);
    CHECK_EQ(servers.read(block, 4, {0, 10}, caller), "");
    CHECK(servers.issuer(caller).check(metadata::PutPacked{}).has_value());
  }
}

TEST_CASE("capability: a receipt proves one range of one block for one client") {
  const Servers servers;
  const metadata::PutPacked honest{
      .block = BlockId(9),
      .block_offset = 10,
      .length = 5,
      .receipt = sign(Receipt{BlockId(9), {10, 5}, *kEve.key}, NodeId(kFirstServer),
                      servers.chunk(0).capability_keys())};
  CHECK(servers.issuer(kEve).check(honest).has_value());
  CHECK_FALSE(servers.issuer(kBob).check(honest).has_value());
  std::vector<metadata::PutPacked> forged(5, honest);
  forged[0].block = BlockId(8);
  forged[1].block_offset = 9;
  forged[2].length = 6;
  forged[3].receipt.clear();
  forged[4].receipt[0] ^= 1;  // attributes the receipt to another server
  for (const auto& put : forged) CHECK_FALSE(servers.issuer(kEve).check(put).has_value());
  CHECK_NE(writer_of(*kEve.key, 1), writer_of(*kBob.key, 1));
}

TEST_CASE("capability: a user's digest gets no block, and is not believed") {
  const Servers servers;
  const CapabilityIssuer issuer = servers.issuer(kEve);
  CHECK_FALSE(issuer.check(metadata::UseBlocks{}).has_value());
  metadata::CommitBlocks commit{.blocks = {{.digest = Sha256::of("a claim")}}};
  CHECK_FALSE(issuer.check(commit).has_value());
  commit.blocks[0].unproven = true;
  CHECK(issuer.check(commit).has_value());
  metadata::Reply reply = metadata::UploadStarted{.content_mode = metadata::ContentMode::kDedup};
  issuer.grant(metadata::StartUpload{}, reply);
  CHECK(std::get<metadata::UploadStarted>(reply).content_mode == metadata::ContentMode::kSha256);
}

}  // namespace
}  // namespace dogfs::capability
