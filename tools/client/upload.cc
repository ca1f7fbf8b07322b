#include "tools/client/upload.h"

#include <algorithm>
#include <utility>

namespace dogfs {
namespace {

constexpr size_t kUploadPieceBytes = 2 * limits::kMiB;

}  // namespace

Task<> Upload::run(std::shared_ptr<Upload> upload, nodes::Client& client) {
  const auto stored = co_await client.put(upload->path_, *upload, upload->options_);
  upload->stored_ = stored.has_value();
  if (!stored && !upload->failure_) upload->failure_ = stored.error();
  upload->changed_.notify();
}

Task<Result<void>> Upload::write(const char* bytes, size_t size) {
  if (committed_) co_return fail(Code::kInvalid, "{} is committed, and takes no more bytes", path_);
  CO_TRY_VOID(begin_step());
  writing_ = true;
  for (std::string_view rest(bytes, size); !rest.empty();) {
    while (filling_.size() == kUploadPieceBytes && !failure_) co_await changed_.wait();
    if (failure_) co_return fail(*failure_);
    const size_t taken = std::min(rest.size(), kUploadPieceBytes - filling_.size());
    filling_.append(rest.substr(0, taken));
    rest.remove_prefix(taken);
    if (filling_.size() == kUploadPieceBytes) changed_.notify();
  }
  writing_ = false;
  co_return Result<void>();
}

Task<Result<void>> Upload::commit() {
  CO_TRY_VOID(begin_step());
  committed_ = true;
  changed_.notify();
  while (!stored_ && !failure_) co_await changed_.wait();
  if (failure_) co_return fail(*failure_);
  co_return Result<void>();
}

Task<Result<Buffer>> Upload::read(size_t max) {
  if (draining_.empty()) {
    while (filling_.size() < kUploadPieceBytes && !committed_ && !failure_)
      co_await changed_.wait();
    if (failure_) co_return fail(*failure_);
    draining_ = Buffer::take(std::exchange(filling_, {}));
    if (!committed_) filling_.reserve(kUploadPieceBytes);
    changed_.notify();
  }
  const size_t taken = std::min(max, draining_.size());
  Buffer piece = draining_.slice(0, taken);
  draining_ = draining_.slice(taken, draining_.size() - taken);
  co_return piece;
}

Result<void> Upload::begin_step() {
  if (writing_)
    fail_with(
        {Code::kInvalid, fmt::format("an earlier write to {} has not ended or was "
                                     "interrupted, so nothing is stored; write the file again",
                                     path_)});
  if (failure_) return fail(*failure_);
  return {};
}

void Upload::fail_with(Error error) {
  if (committed_ || failure_) return;
  failure_ = std::move(error);
  changed_.notify();
}

}  // namespace dogfs
