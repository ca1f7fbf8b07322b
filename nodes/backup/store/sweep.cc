#include "nodes/backup/store/sweep.h"

#include <algorithm>
#include <span>

#include "core/base/coding.h"

namespace dogfs::backup {
namespace {

// The store needs room for the copies of so many packs.
constexpr size_t kRepacksPerRound = 32;
constexpr size_t kPackDeletionsAtOnce = 8;

}  // namespace

uint64_t Sweep::plan(std::vector<bool> stays) {
  stays_ = std::move(stays);
  BlobIndex& index = repository_.index();
  uint64_t freed = 0;
  for (Pack& pack : index.packs()) {
    uint64_t live = 0;
    uint64_t dead = 0;
    for (size_t number = pack.first; number < pack.end; ++number)
      (stays_[number] ? live : dead) += index[number].length;
    if (!pack.doomed && !pack.damaged && dead * 3 < live) continue;
    (live == 0 ? unused_ : partly_used_).push_back(&pack);
    freed += live == 0 ? pack.bytes : dead;
  }
  return freed;
}

Task<Result<void>> Sweep::rescue(Pack pack) {
  BlobIndex& index = repository_.index();
  Buffer bytes;
  for (size_t number = pack.first; number < pack.end; ++number) {
    const PackedBlob blob = index[number];
    if (!stays_[number]) {
      // A second copy goes only if the first is intact.
      const size_t first = *index.find(blob.id);
      if (stays_[first] && !index.packs()[index[first].pack].deleted)
        CO_TRY_VOID(co_await repository_.read(blob.id));
      continue;
    }
    if (bytes.empty()) {
      CO_TRY(whole, co_await repository_.store().get(pack.name, {}));
      bytes = std::move(whole);
    }
    if (uint64_t{blob.offset} + blob.length > bytes.size() ||
        !repository_.sealer().open(blob.id, bytes.text().substr(blob.offset, blob.length)))
      co_return fail(Code::kCorrupt, "the object {} is damaged", pack.name);
    CO_TRY_VOID(
        co_await writer_.add_sealed(kind_of(pack), blob.id, bytes.slice(blob.offset, blob.length)));
  }
  co_return Result<void>();
}

Task<Result<void>> Sweep::replace(std::vector<Pack*> packs) {
  if (packs.empty()) co_return Result<void>();
  Encoder names;
  for (const Pack* pack : packs) {
    auto rescued = co_await rescue(*pack);
    if (!rescued && rescued.error().is(Code::kCorrupt))
      rescued.error().message += "; run dogfs backup verify --repair";
    CO_TRY_VOID(rescued);
    names.text(pack->name);
  }
  CO_TRY_VOID(co_await writer_.finish());
  const std::string doomed = "doomed/" + repository_.new_name();
  CO_TRY_VOID(co_await repository_.put_document(doomed, names.bytes()));
  CO_TRY_VOID(co_await lock_.confirm());
  const auto remove = [&](size_t i) {
    packs[i]->doomed = packs[i]->deleted = true;
    return repository_.store().remove(packs[i]->name);
  };
  CO_TRY_VOID(co_await try_each(repository_.env(), kPackDeletionsAtOnce, packs.size(), remove));
  co_return co_await repository_.store().remove(doomed);
}

// Unused packs go first, so that a full store has room for the copies.
Task<Result<void>> Sweep::run(Nursery& children) {
  writer_.upload_in(children);
  CO_TRY_VOID(co_await replace(unused_));
  for (std::span<Pack* const> left = partly_used_; !left.empty();) {
    const size_t count = std::min(left.size(), kRepacksPerRound);
    CO_TRY_VOID(co_await replace(std::vector(left.begin(), left.first(count).end())));
    left = left.subspan(count);
  }
  std::vector<StoredObject> outdated = repository_.doomed_lists();
  if (!unused_.empty() || !partly_used_.empty()) {
    CO_TRY(caches, co_await repository_.list("index"));
    for (Pack& pack : repository_.index().packs()) pack.cached = false;
    CO_TRY_VOID(
        co_await repository_.cache_index(caches.empty() ? Repository::kUncachedPacksMax : 0));
    outdated.insert(outdated.end(), caches.begin(), caches.end());
  }
  // A killed run leaves these in a local directory.
  CO_TRY(partial, co_await repository_.list("partial"));
  outdated.insert(outdated.end(), partial.begin(), partial.end());
  for (const StoredObject& object : outdated)
    CO_TRY_VOID(co_await repository_.store().remove(object.name));
  co_return Result<void>();
}

}  // namespace dogfs::backup
