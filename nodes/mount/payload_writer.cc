#include "nodes/mount/payload_writer.h"

#include "nodes/client/put/put_keys.h"
#include "nodes/mount/errors.h"
#include "nodes/transport/metadata_calls.h"
#include "nodes/transport/packer.h"

namespace dogfs::mount {
namespace {

class BuffersSource final : public nodes::ByteSource {
 public:
  explicit BuffersSource(std::vector<Buffer> buffers) : buffers_(std::move(buffers)) {}

  Task<Result<Buffer>> read(size_t max) override {
    if (next_ == buffers_.size()) co_return Buffer();
    Buffer& rest = buffers_[next_];
    Buffer piece = rest.slice(0, std::min(max, rest.size()));
    rest = rest.suffix(piece.size());
    if (rest.empty()) ++next_;
    co_return piece;
  }

 private:
  std::vector<Buffer> buffers_;
  size_t next_ = 0;
};

}  // namespace

Task<MountResult<uint32_t>> PayloadWriter::inline_bytes() {
  const auto bytes = co_await parts_.puts.session.inline_bytes();
  if (!bytes) co_return calls_.failure(parts_.options.path, bytes.error());
  co_return *bytes;
}

// Refreshes an old encryption setting, since bytes reach a pack before the leader can refuse them.
Task<MountResult<PayloadWriter::Key>> PayloadWriter::choose_key(InodePointer inode) {
  if (!inode->layout || (parts_.env.now() - inode->layout_asked >= nodes::kLayoutLifetime &&
                         !parts_.leased.has_layout(*inode)))
    CO_TRY_VOID(co_await calls_.inspect(inode));
  const std::string name = inode->layout->key_name;
  if (name.empty()) co_return std::nullopt;
  auto key = co_await parts_.puts.keys.make(parts_.puts.session, {.key_name = name});
  if (!key) co_return calls_.failure(inode->path(), key.error());
  co_return *std::move(key);
}

Task<MountResult<StoredPayload>> PayloadWriter::store(InodePointer inode, std::vector<Buffer> bytes,
                                                      StorageMethod first, bool waits_for_space) {
  CO_TRY(key, co_await choose_key(inode));
  uint64_t length = 0;
  for (const Buffer& piece : bytes) length += piece.size();
  BuffersSource source(std::move(bytes));
  const nodes::StoreOptions options{
      .pack = !inode->layout->dedup, .size = length, .waits_for_space = waits_for_space};
  nodes::StagedBytes staged(parts_.puts, source, options);
  if (first != StorageMethod::kUpload)  // reading from memory cannot fail
    std::ignore = co_await staged.read_if_small(first == StorageMethod::kInline ? length : 0);
  co_await staged.choose_storage_method(key);
  StoredPayload out{.way = staged.storage_method()};
  if (key) out.key = key->reference;
  if (out.way == StorageMethod::kInline) out.change.content = staged.stored().text();
  if (out.way == StorageMethod::kPack) {
    const GroupId group = parts_.puts.session.calls().routes().group_of(slot_of(inode->file.file));
    if (auto packed =
            co_await parts_.puts.packer.store_in(inode->layout->policy, staged.stored(), group))
      out.change.packed = {packed->pack, packed->block, packed->block_offset,
                           staged.stored().size(), std::move(packed->receipt)};
    else
      out.way = StorageMethod::kUpload;
  }
  if (out.way != StorageMethod::kUpload) co_return out;

  CO_TRY(started, co_await calls_.start_upload(inode));
  auto uploaded = co_await staged.upload(started, std::move(key));
  if (!uploaded) {
    // The upload's lease has ended, or its session: another upload may succeed.
    if (uploaded.error().is(Code::kPrecondition) || uploaded.error().is(Code::kNotFound))
      uploaded.error().code = Code::kUnavailable;
    co_return calls_.failure(inode->path(), uploaded.error());
  }
  out.change.upload = started.file;
  out.lease = std::move(uploaded->lease);
  co_return out;
}

}  // namespace dogfs::mount
