#include "nodes/backup/store/reserve.h"

#include <algorithm>
#include <string>

namespace dogfs::backup {
namespace {

constexpr uint64_t kFillerBytesMax = limits::kMiB;
constexpr uint64_t kFillerBytesStep = 16 * limits::kKiB;
constexpr uint64_t kReserveBytesMin = limits::kKiB;  // fits a lock and a short deletion list

// The space to set aside for prunes. The cap is 9/8 of a pack: the last chunk can make a pack half
// as large again, and a prune copies up to three quarters of it.
uint64_t wanted_reserve_bytes(Repository& repository) {
  const uint64_t bytes = std::min(repository.index().stored_bytes() / kStoreBytesPerReserveByte,
                                  repository.options().pack_bytes * 9 / 8);
  return std::max(bytes - bytes % kFillerBytesStep, kReserveBytesMin);
}

Task<Result<void>> empty_store_folder(Repository& repository, std::string folder) {
  CO_TRY(objects, co_await repository.list(std::move(folder)));
  for (const StoredObject& object : objects)
    CO_TRY_VOID(co_await repository.store().remove(object.name));
  co_return Result<void>();
}

}  // namespace

Task<> adjust_reserve(Repository& repository) {
  const auto fillers = co_await repository.list("reserve");
  if (!fillers) co_return;
  const uint64_t wanted = wanted_reserve_bytes(repository);
  uint64_t held = 0;
  for (const StoredObject& filler : *fillers) held += filler.bytes;
  if (held > 2 * wanted && co_await release_reserve(repository)) held = 0;
  while (held < wanted) {
    const std::string name = "reserve/" + repository.new_name();
    const std::string zeros(std::min(wanted - held, kFillerBytesMax), '\0');
    held += zeros.size();
    // Encrypt the filler, so that it takes up its space even in a store that compresses.
    if (!co_await repository.store().put(name, repository.sealer().seal_document(name, zeros)))
      co_return;
  }
}

Task<Result<void>> release_reserve(Repository& repository) {
  return empty_store_folder(repository, "reserve");
}

Task<Result<void>> remove_partial_objects(Repository& repository) {
  return empty_store_folder(repository, "partial");
}

}  // namespace dogfs::backup
