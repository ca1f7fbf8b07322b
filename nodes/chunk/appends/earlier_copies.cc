#include "nodes/chunk/appends/earlier_copies.h"

#include <algorithm>
#include <utility>

#include "core/env/env.h"
#include "core/namespace/api/locations.h"
#include "core/rpc/waits.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kCopiesQueryPause = 200ms;

}  // namespace

EarlierCopies::EarlierCopies(Env& env, MetadataCalls& metadata, metadata::FileHandle file,
                             const metadata::AppendActivated& active)
    : env_(env),
      metadata_(metadata),
      file_(file),
      quorum_(metadata::append_quorum(active.block.shards.size())),
      changed_(env) {
  uint64_t begin = quorum_ > 1 ? active.block.file_offset : 0;
  if (active.previous && active.previous->holders.size() >= quorum_)
    begin -= std::min(begin, active.previous->length);
  confirmed_.push_back({.begin = begin, .end = UINT64_MAX});
}

bool EarlierCopies::suffice(uint64_t file_offset) {
  const auto covers = [&](Range range) {
    return range.begin <= file_offset && file_offset < range.end;
  };
  if (std::ranges::any_of(confirmed_, covers)) return true;
  doubted_ = file_offset;
  changed_.notify();
  return false;
}

Task<> EarlierCopies::run() {
  for (;;) {
    while (!doubted_) co_await changed_.wait();
    if (const auto range = co_await confirmed_around(*doubted_))
      confirmed_.push_back(*range);
    else
      co_await env_.sleep(kCopiesQueryPause);
    doubted_.reset();
  }
}

// A record that was cut off, or removed with its file, needs no copies.
Task<std::optional<EarlierCopies::Range>> EarlierCopies::confirmed_around(uint64_t file_offset) {
  Session session(env_, metadata_, waits::kActivation, std::nullopt);
  const auto located = co_await session.query_for<metadata::FileLocation>(
      metadata::LocateQuery{.path = {},
                            .file = file_,
                            .offset = file_offset,
                            .length = 1,
                            .without_lost = true,
                            .reading = metadata::Reading::kStored});
  if (!located && !located.error().is(Code::kNotFound)) co_return std::nullopt;
  if (!located || located->value.blocks.empty()) co_return Range{file_offset, UINT64_MAX};
  const metadata::LocatedBlock& block = located->value.blocks.front();
  const size_t needed = std::min(quorum_, metadata::append_quorum(block.policy.width()));
  if (block.log && block.shards.size() < needed) co_return std::nullopt;
  co_return Range{std::min(block.file_offset, file_offset),
                  std::max(block.file_offset + block.length, file_offset + 1)};
}

}  // namespace dogfs::nodes
