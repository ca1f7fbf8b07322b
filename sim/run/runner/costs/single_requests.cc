#include "sim/run/runner/costs/single_requests.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/limits.h"

namespace dogfs::sim {
namespace {

using RequestAct = SingleRequests::Act;

constexpr uint32_t kLargeMebibytes = 32;  // too many for the client's cache to matter
constexpr uint64_t kLargeFileBytes = kLargeMebibytes * limits::kMiB;
constexpr uint64_t kInlineFileBytes = 4 * limits::kKiB;
constexpr uint64_t kShortBytes = 64 * limits::kKiB;

constexpr std::array<SingleRequests::Kind, 11> kRequestKinds{{
    {"stat", RequestAct::kStat, "/inline"},
    {"get-4k", RequestAct::kGet, "/inline", kInlineFileBytes},
    {"get-64k", RequestAct::kGet, "/packed", kShortBytes},
    {"range", RequestAct::kRange, "/large", kShortBytes},
    {"open-range", RequestAct::kOpenRange, "/large", kShortBytes},
    {"create", RequestAct::kPut, "/empty-"},
    {"put-64k", RequestAct::kPut, "/packed-", kShortBytes},
    {"large-get", RequestAct::kGet, "/large", kLargeFileBytes, 1, kLargeMebibytes},
    {"large-put", RequestAct::kPut, "/large-", kLargeFileBytes, 1, kLargeMebibytes},
    {"encrypted-range", RequestAct::kRange, "/encrypted/large", kShortBytes},
    {"encrypted-get", RequestAct::kGet, "/encrypted/large", kLargeFileBytes, 1, kLargeMebibytes},
}};

constexpr SingleRequests::Kind kUserGet{"user-get-4k", RequestAct::kGetEach, "/opened/inline-",
                                        kInlineFileBytes};

// This source and the sink below copy no bytes.
class SlicingSource final : public nodes::ByteSource {
 public:
  explicit SlicingSource(Buffer bytes) : left_(std::move(bytes)) {}
  Task<Result<Buffer>> read(size_t most) override {
    const size_t count = std::min(most, left_.size());
    Buffer piece = left_.slice(0, count);
    left_ = left_.slice(count, left_.size() - count);
    co_return piece;
  }

 private:
  Buffer left_;
};

struct CountingSink final : nodes::ByteSink {
  Task<Result<void>> write(Buffer piece) override {
    bytes += piece.size();
    co_return Result<void>();
  }
  uint64_t bytes = 0;
};

}  // namespace

std::span<const SingleRequests::Kind> SingleRequests::kinds() { return kRequestKinds; }

std::span<const SingleRequests::Kind> SingleRequests::user_kinds() { return {&kUserGet, 1}; }

Task<Result<void>> SingleRequests::put(std::string path, uint64_t bytes) {
  SlicingSource source(zeros_.slice(0, bytes));
  CO_TRY_VOID(co_await client_.put(std::move(path), source, {.size = bytes}));
  co_return Result<void>();
}

Task<Result<void>> SingleRequests::prepare() {
  zeros_ = MutableBuffer::zeroed(kLargeFileBytes).freeze();
  const std::string key(metadata::kDefaultKeyName);
  CO_TRY_VOID(co_await client_.check_key(key));
  CO_TRY_VOID(co_await client_.make_directory("/encrypted", true, {}));
  CO_TRY_VOID(co_await client_.set_layout("/encrypted", {.encryption_key = key}, false));
  CO_TRY_VOID(co_await put("/inline", kInlineFileBytes));
  CO_TRY_VOID(co_await put("/packed", kShortBytes));
  CO_TRY_VOID(co_await put("/large", kLargeFileBytes));
  CO_TRY_VOID(co_await put("/encrypted/large", kLargeFileBytes));
  CO_TRY(file, co_await client_.open("/large"));
  open_ = std::move(file);
  co_return Result<void>();
}

Task<Result<void>> SingleRequests::prepare_for_user() {
  zeros_ = MutableBuffer::zeroed(kUserGet.bytes).freeze();
  CO_TRY_VOID(co_await client_.make_directory("/opened", true, {}));
  for (uint32_t i = 0; i < kUserGet.times; ++i)
    CO_TRY_VOID(co_await put(std::string(kUserGet.path) + std::to_string(i), kUserGet.bytes));
  co_return Result<void>();
}

Task<Result<void>> SingleRequests::repeat(Kind kind) {
  const std::string path(kind.path);
  for (uint32_t i = 0; i < kind.times; ++i) {
    const uint64_t offset = random_.below(kLargeFileBytes - kShortBytes);
    CountingSink sink;
    if (kind.act == Act::kStat) CO_TRY_VOID(co_await client_.stat(path));
    if (kind.act == Act::kGet) CO_TRY_VOID(co_await client_.get(path, sink, {}));
    if (kind.act == Act::kGetEach)
      CO_TRY_VOID(co_await client_.get(path + std::to_string(i), sink, {}));
    if (kind.act == Act::kRange)
      CO_TRY_VOID(co_await client_.get(path, sink, {.offset = offset, .length = kind.bytes}));
    if (kind.act == Act::kOpenRange) CO_TRY_VOID(co_await open_->read(offset, kind.bytes, sink));
    if (kind.act == Act::kPut)
      CO_TRY_VOID(co_await put(path + std::to_string(++puts_), kind.bytes));
    else if (sink.bytes != kind.bytes)
      co_return fail(Code::kCorrupt, "{} gave {} of {} bytes", kind.name, sink.bytes, kind.bytes);
  }
  co_return Result<void>();
}

}  // namespace dogfs::sim
