#include "nodes/server/trust_file.h"

#include <algorithm>

#include "core/env/disk.h"
#include "core/trust/key_coding.h"

namespace dogfs::nodes {
namespace {

constexpr std::string_view kTrustMagic = "DogFS trust 1\n";
constexpr size_t kTrustFileBytesMax = 16 << 20;
constexpr int kTrustReadAttempts = 3;
constexpr uint64_t kTrustReserveFactor = 3;  // preallocated multiple of the file's growing size

struct SavedTrust {
  uint64_t saves = 0;
  trust::ServerCredentials credentials;
  // A certified copy outranks any other, because a server that starts without its old disks counts
  // its saves anew, with an uncertified key.
  std::pair<bool, uint64_t> rank() const { return {!credentials.chain.empty(), saves}; }
};

std::string encode_saved(const SavedTrust& saved) {
  const trust::ServerCredentials& own = saved.credentials;
  Encoder out;
  out.raw(kTrustMagic).u64(saved.saves).raw(crypto::view(own.seed)).raw(crypto::view(own.token));
  trust::write_texts(out, own.chain);
  trust::write_texts(out, own.token_servers);
  trust::write_optional(out, own.cluster_secret);
  trust::write_optional(out, own.next_seed);
  out.u64(own.renewed_epoch).u8(static_cast<uint8_t>(own.capability_keys.size()));
  for (const crypto::Key& key : own.capability_keys) out.raw(crypto::view(key));
  out.text(own.state.encode());
  return out.u32(crc32c(as_bytes(out.bytes()))).bytes();
}

Result<SavedTrust> decode_saved(std::string_view bytes) {
  const size_t body = bytes.size() - std::min(bytes.size(), sizeof(uint32_t));
  Decoder in(bytes.substr(0, body));
  if (Decoder(bytes.substr(body)).u32() != crc32c(as_bytes(bytes.substr(0, body))) ||
      in.raw(kTrustMagic.size()) != kTrustMagic)
    return fail(Code::kCorrupt, "it is damaged, or was written by a later build");
  SavedTrust saved{.saves = in.u64(), .credentials = {}};
  trust::ServerCredentials& own = saved.credentials;
  own.seed = trust::read_key(in);
  own.token = trust::read_key(in);
  own.chain = trust::read_texts(in);
  own.token_servers = trust::read_texts(in);
  own.cluster_secret = trust::read_optional(in);
  own.next_seed = trust::read_optional(in);
  own.renewed_epoch = in.u64();
  for (uint8_t left = in.u8(); left > 0; --left) own.capability_keys.push_back(trust::read_key(in));
  TRY(state, trust::State::decode(in.text()));
  own.state = std::move(state);
  return saved;
}

Task<Result<SavedTrust>> read_saved(Disk& disk, std::string path) {
  CO_TRY(file, co_await disk.open(std::move(path), OpenMode::kRead));
  auto size = co_await file->size();
  Result<Buffer> bytes = size ? co_await file->read(0, std::min<size_t>(*size, kTrustFileBytesMax))
                              : fail(size.error());
  if (!bytes) co_return fail(Code::kCorrupt, "{}", bytes.error().message);
  co_return decode_saved(bytes->text());
}

// Preallocates space for the next save, as far as the disk allows.
Task<Result<void>> reserve_file_space(Disk& disk, std::string path, uint64_t file_bytes) {
  CO_TRY(file, co_await disk.open(std::move(path), OpenMode::kAlways));
  const uint64_t wanted = kTrustReserveFactor * file_bytes;
  for (uint64_t held = 0, step = wanted; held < wanted && step > 0;) {
    const auto grown = co_await file->extend(held, std::min(held + step, wanted));
    if (!grown && !grown.error().is(Code::kNoSpace)) co_return grown;
    if (!grown) step /= 2;
    CO_TRY(size, co_await file->size());
    held = size;
  }
  co_return Result<void>();
}

// Writes over a preallocated ".new" file of zeros, so that a save works even on a full disk.
Task<Result<void>> replace_saved(Disk& disk, std::string directory, std::string path,
                                 Buffer bytes) {
  const std::string unfinished = path + ".new";
  const uint64_t file_bytes = bytes.size();
  CO_TRY(file, co_await disk.open(unfinished, OpenMode::kAlways));
  CO_TRY_VOID(co_await file->write(0, std::move(bytes)));
  CO_TRY_VOID(co_await file->truncate(file_bytes));
  CO_TRY_VOID(co_await file->sync());
  CO_TRY_VOID(co_await disk.rename(unfinished, std::move(path)));
  CO_TRY_VOID(co_await disk.sync_directory(std::move(directory)));
  (void)co_await reserve_file_space(disk, unfinished, file_bytes);
  co_return Result<void>();
}

}  // namespace

Result<trust::ServerCredentials> TrustFile::decode(std::string_view bytes) {
  TRY(saved, decode_saved(bytes));
  return std::move(saved.credentials);
}

std::vector<TrustFile::Copy> TrustFile::copies() const {
  std::vector<Copy> all;
  for (const Directory& directory : directories_())
    all.push_back({directory, directory.path.empty() ? "trust" : directory.path + "/trust"});
  if (all.size() == 1) all.push_back({all[0].directory, all[0].path + ".copy"});
  return all;
}

Task<Result<std::optional<trust::ServerCredentials>>> TrustFile::read() {
  std::optional<SavedTrust> newest;
  newest_ = {};
  std::optional<Error> failure;
  bool missing = false;
  for (const Copy& copy : copies()) {
    auto saved = co_await read_saved(copy.directory.env->disk(), copy.path);
    for (int i = 1; i < kTrustReadAttempts && !saved && !saved.error().is(Code::kNotFound); ++i)
      saved = co_await read_saved(copy.directory.env->disk(), copy.path);
    if (saved && (!newest || saved->rank() > newest->rank())) {
      newest = *saved;
      current_.clear();
    }
    if (saved && saved->rank() == newest->rank()) current_.push_back(copy);
    if (saved) continue;
    if (saved.error().is(Code::kNotFound))
      missing = true;
    else if (!failure || saved.error().is(Code::kCorrupt))
      failure = saved.error().in("the file " + copy.path);
  }
  // Ignore a disk's read error if another disk shows that the trust file does not exist.
  if (!newest && failure && (failure->is(Code::kCorrupt) || !missing)) co_return fail(*failure);
  if (!newest) co_return std::nullopt;
  saves_ = newest->saves;
  newest_ = Buffer::take(encode_saved(*newest));
  co_return std::move(newest->credentials);
}

Task<Result<void>> TrustFile::write(trust::ServerCredentials credentials) {
  const Buffer bytes = Buffer::take(encode_saved({++saves_, std::move(credentials)}));
  current_.clear();
  Result<void> outcome = fail(Code::kIo, "no data directory can be used");
  for (const Copy& copy : copies()) {
    auto written = co_await write_copy(copy, bytes);
    if (!outcome) outcome = written ? written : fail(written.error().in("the file " + copy.path));
  }
  if (outcome) newest_ = bytes;
  co_return outcome;
}

Task<Result<void>> TrustFile::write_copy(Copy copy, Buffer bytes) {
  CO_TRY_VOID(co_await replace_saved(copy.directory.env->disk(), copy.directory.path, copy.path,
                                     std::move(bytes)));
  current_.push_back(std::move(copy));
  co_return Result<void>();
}

bool TrustFile::lacks_copies() const {
  if (newest_.empty()) return false;
  return std::ranges::any_of(
      copies(), [this](const Copy& copy) { return std::ranges::count(current_, copy) == 0; });
}

Task<> TrustFile::add_missing_copies() {
  for (const Copy& copy : copies())
    if (std::ranges::count(current_, copy) == 0) co_await write_copy(copy, newest_);
}

}  // namespace dogfs::nodes
