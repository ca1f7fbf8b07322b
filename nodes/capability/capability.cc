#include "nodes/capability/capability.h"

#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/limits.h"
#include "core/base/sha256.h"

namespace dogfs::capability {
namespace {

constexpr size_t kTagBytes = 16;
// A prefix of the client's key, only to name a refusal's cause. The tag covers the whole key.
constexpr size_t kHintBytes = 4;
static_assert(limits::kBlockBytesMax <= UINT32_MAX && limits::kShardsMax <= UINT8_MAX);

std::string_view hint_of(const crypto::Key& client) {
  return crypto::view(client).substr(0, kHintBytes);
}

std::string tag_of(std::string_view body, const crypto::Mac& key, const crypto::Key& client) {
  Encoder message;
  message.text("dogfs capability").text(body);
  message.raw(crypto::view(client));
  return std::string(crypto::view(key.of(message.bytes())).substr(0, kTagBytes));
}

}  // namespace

std::string_view operation_name(Operation operation) {
  switch (operation) {
    case Operation::kRead: return "read";
    case Operation::kStat: return "stat";
    case Operation::kRebuild: return "rebuild";
    case Operation::kWrite: return "write";
    case Operation::kAppend: return "append";
    case Operation::kLength: return "length";
    case Operation::kSeal: return "seal";
  }
  UNREACHABLE("an operation");
}

bool allows(Kind kind, Operation operation) {
  using enum Operation;
  const bool reads = operation == kRead || operation == kStat;
  switch (kind) {
    case Kind::kBlock: return reads;
    case Kind::kPart: return reads || operation == kRebuild;
    case Kind::kTail: return reads || operation == kLength || operation == kSeal;
    case Kind::kUpload: return operation == kWrite || operation == kStat;
    case Kind::kAppend: return operation == kAppend || operation == kSeal;
    case Kind::kTicket: return false;
  }
  return false;
}

std::string upload_terms(const ec::StripeShape& shape, const chunk::ShardOrigin& origin) {
  Encoder out;
  out.u32(shape.k).u32(shape.m).u32(shape.cell_bytes);
  out.id(origin.placement).id(origin.home).id(origin.file).u64(origin.file_offset);
  return std::move(out).take();
}

std::string log_terms(metadata::FileHandle file, Epoch epoch) {
  return Encoder().id(file.home).id(file.file).id(epoch).bytes();
}

std::string encode_range_terms(ec::ByteRange of_block, std::string_view places) {
  Encoder out;
  out.u32(static_cast<uint32_t>(of_block.offset)).u32(static_cast<uint32_t>(of_block.length));
  out.raw(Sha256::of(places).view());
  return std::move(out).take();
}

ec::ByteRange range_from_terms(std::string_view terms) {
  Decoder in(terms);
  const ec::ByteRange range{in.u32(), in.u32()};
  in.raw(Sha256Digest::kBytes);
  return in.at_end() ? range : ec::ByteRange();
}

std::optional<crypto::Key> holder_of(const trust::Principal& caller) {
  return caller.pinned ? std::nullopt : caller.key;
}

std::string sign(const Capability& capability, const crypto::Mac& key, const crypto::Key& client) {
  CHECK(capability.range.end() <= limits::kBlockBytesMax && capability.terms.size() <= UINT8_MAX);
  Encoder out;
  out.u8(static_cast<uint8_t>(capability.kind));
  out.id(capability.shard.block).id(capability.shard.generation);
  out.u8(static_cast<uint8_t>(capability.shard.shard));
  out.u32(static_cast<uint32_t>(capability.range.offset));
  out.u32(static_cast<uint32_t>(capability.range.length));
  out.u64(capability.epoch);
  out.u8(static_cast<uint8_t>(capability.terms.size())).raw(capability.terms);
  out.raw(hint_of(client));
  out.raw(tag_of(out.bytes(), key, client));
  return std::move(out).take();
}

std::optional<Capability> decode_unverified(std::string_view bytes) {
  Decoder in(bytes);
  Capability out;
  out.kind = static_cast<Kind>(in.u8());
  out.shard.block = in.id<BlockId>();
  out.shard.generation = in.id<Generation>();
  out.shard.shard = in.u8();
  out.range = {in.u32(), in.u32()};
  out.epoch = in.u64();
  out.terms = in.raw(in.u8());
  in.raw(kHintBytes + kTagBytes);
  if (!in.at_end() || out.kind < Kind::kBlock || out.kind > Kind::kTicket) return std::nullopt;
  return out;
}

Result<Capability> verify(std::string_view bytes, std::span<const crypto::Mac> keys,
                          const crypto::Key& client) {
  if (bytes.empty())
    return fail(Code::kDenied, "the request has no capability; the metadata leader gives them");
  auto claims = decode_unverified(bytes);
  if (!claims) return fail(Code::kDenied, "the capability is malformed");
  const std::string_view body = bytes.substr(0, bytes.size() - kTagBytes);
  for (const crypto::Mac& key : keys) {
    if (crypto::same(tag_of(body, key, client), bytes.substr(body.size())))
      return *std::move(claims);
  }
  if (!body.ends_with(hint_of(client)))
    return fail(Code::kDenied, "the capability was given to another client");
  return fail(Code::kDenied,
              "the capability has a wrong signature: it was altered, is for another server, or is "
              "older than this server's key");
}

uint32_t mask_checksum(const crypto::Mac& key, const chunk::ShardName& shard, uint32_t checksum) {
  Encoder message;
  message.text("dogfs checksum")
      .id(shard.block)
      .id(shard.generation)
      .u32(shard.shard)
      .u32(checksum);
  const crypto::Key hash = key.of(message.bytes());
  return Decoder(crypto::view(hash)).u32();
}

}  // namespace dogfs::capability
