#include "nodes/client/put/staged_bytes.h"

#include <algorithm>
#include <utility>

namespace dogfs::nodes {

// A put that sets its own block or cell size is never packed.
bool StagedBytes::may_pack() const {
  return options_.pack && options_.block_bytes == 0 && options_.cell_bytes == 0;
}

Task<Result<void>> StagedBytes::read_if_small(size_t inline_bytes) {
  inline_bytes_ = inline_bytes;
  const size_t limit = std::max<size_t>(may_pack() ? limits::kPackedBytesMax : 0, inline_bytes);
  if (options_.size.value_or(0) > limit) co_return Result<void>();
  CO_TRY(whole, co_await source_.read_small(limit));
  small_ = std::move(whole);
  co_return Result<void>();
}

Task<> StagedBytes::choose_storage_method(std::optional<encryption::DataKey> key) {
  storage_method_ = StorageMethod::kUpload;
  if (!small_) co_return;
  const uint64_t size = key ? metadata::stored_bytes_of(small_->size()) : small_->size();
  if (small_->size() <= inline_bytes_ && size <= limits::kInlineBytesMax)
    storage_method_ = StorageMethod::kInline;
  else if (may_pack() && size <= limits::kPackedBytesMax)
    storage_method_ = StorageMethod::kPack;
  else
    co_return;
  stored_ = *small_;
  if (key) stored_ = co_await encrypt_whole(parts_.env, *std::move(key), *small_);
}

Task<Result<StagedBytes::Uploaded>> StagedBytes::upload(metadata::UploadStarted started,
                                                        std::optional<encryption::DataKey> key) {
  auto lease = std::make_unique<Lease>(parts_.leases(), started.file, started.epoch);
  lease->keep();  // a lease that is lost shows at the next commit
  stored_ = {};
  if (small_) source_.carry(*std::exchange(small_, std::nullopt));
  StoreOptions options = options_;
  if (key && options.size) options.size = metadata::stored_bytes_of(*options.size);
  if (key) source_.encrypt(*std::move(key));
  FileWriter writer(parts_, source_, options, started);
  auto written = co_await writer.write();
  if (written) co_return Uploaded{*written, std::move(lease)};
  co_await lease->abandon();
  co_return fail(std::move(written).error());
}

}  // namespace dogfs::nodes
