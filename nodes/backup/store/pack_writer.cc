#include "nodes/backup/store/pack_writer.h"

#include <algorithm>
#include <utility>

#include "core/base/coding.h"
#include "core/env/compute.h"
#include "nodes/backup/store/reserve.h"

namespace dogfs::backup {
namespace {

constexpr size_t kPackUploadsMax = 3;
constexpr std::array<std::string_view, 2> kPackStems = {"packs/data-", "packs/tree-"};

}  // namespace

BlobKind kind_of(const Pack& pack) {
  return pack.name.starts_with(kPackStems[0]) ? BlobKind::kData : BlobKind::kRecords;
}

Task<> PackWriter::wait_for_upload_slot() {
  while (uploads_ >= kPackUploadsMax && state_) co_await uploaded_.wait();
}

Task<Result<BlobId>> PackWriter::add(BlobKind kind, Buffer plain) {
  std::pair<BlobId, Buffer> blob;
  const auto seal = [plain](BackupCipher& sealer) {
    const BlobId id = sealer.id_of(plain.text());
    return std::pair(id, sealer.seal(id, plain.text()));
  };
  if (plain.size() <= kSmallBlobBytes)
    blob = seal(repository_.sealer());
  else
    blob =
        co_await offload(repository_.env(), plain.size(), [key = repository_.options().key, seal] {
          BackupCipher sealer(key);
          return seal(sealer);
        });
  co_await wait_for_upload_slot();
  if (!state_) co_return fail(state_.error());
  if (!repository_.index().find(blob.first)) append(kind, blob.first, blob.second);
  co_return blob.first;
}

Task<Result<void>> PackWriter::add_sealed(BlobKind kind, BlobId id, Buffer sealed) {
  co_await wait_for_upload_slot();
  if (state_) append(kind, id, sealed);
  co_return state_;
}

// Data packs grow with the store, so that the space set aside for prunes can hold a pack's copy.
size_t PackWriter::full_pack_bytes(BlobKind kind) {
  const size_t largest = repository_.options().pack_bytes;
  if (!stored_before_) stored_before_ = repository_.index().stored_bytes();
  if (kind == BlobKind::kRecords) return largest / 4;
  return std::clamp<size_t>((*stored_before_ + bytes_sent(kind)) / kStoreBytesPerReserveByte,
                            largest / 4, largest);
}

void PackWriter::append(BlobKind kind, const BlobId& id, const Buffer& sealed) {
  OpenPack& pack = open_[std::to_underlying(kind)];
  BlobIndex& index = repository_.index();
  const size_t full = full_pack_bytes(kind);
  if (pack.bytes.empty()) {
    pack.number = static_cast<uint32_t>(index.packs().size());
    index.packs().push_back(
        {std::string(kPackStems[std::to_underlying(kind)]) + repository_.new_name()});
    pack.bytes.reserve(full + full / 2);
  }
  index.add({id, pack.number, static_cast<uint32_t>(pack.bytes.size()),
             static_cast<uint32_t>(sealed.size())});
  pack.bytes += sealed.text();
  pack.table += table_row(id, sealed.size());
  if (pack.bytes.size() + pack.table.size() >= full) close(pack);
}

void PackWriter::close(OpenPack& pack) {
  if (pack.bytes.empty() || !state_) return;
  const std::string& name = repository_.index().packs()[pack.number].name;
  const Buffer table = repository_.sealer().seal_document(name, std::exchange(pack.table, {}));
  pack.bytes += Encoder().raw(table.text()).u32(static_cast<uint32_t>(table.size())).bytes();
  repository_.index().packs()[pack.number].bytes = pack.bytes.size();
  pack.sent += pack.bytes.size();
  ++uploads_;
  children_->spawn(upload(name, Buffer::take(std::exchange(pack.bytes, {}))));
}

Task<> PackWriter::upload(std::string name, Buffer bytes) {
  auto stored = co_await repository_.put(std::move(name), std::move(bytes));
  if (state_) state_ = std::move(stored);
  --uploads_;
  uploaded_.notify();
}

Task<Result<void>> PackWriter::finish() {
  for (OpenPack& pack : open_) close(pack);
  while (uploads_ > 0) co_await uploaded_.wait();
  co_return state_;
}

}  // namespace dogfs::backup
