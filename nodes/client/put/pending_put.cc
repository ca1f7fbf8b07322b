// PendingPut: storing the bytes, inline, in a pack or as an upload.
#include "nodes/client/put/pending_put.h"

#include <utility>
#include <variant>

#include "core/base/check.h"
#include "core/base/outcome.h"
#include "core/namespace/api/path.h"

namespace dogfs::nodes {

StoreOptions store_options_of(const PutOptions& options) {
  return {.policy = options.policy,
          .block_bytes = options.block_bytes,
          .cell_bytes = options.cell_bytes,
          .pack = options.pack,
          .in_blocks = options.in_blocks,
          .size = options.size,
          .progress = options.progress,
          .trace = options.trace,
          .write_memory = options.write_memory,
          .encryption = options.encryption};
}

PendingPut::PendingPut(const PutParts& parts, std::string path, ByteSource& source,
                       StoreOptions options)
    : parts_(parts),
      path_(std::move(path)),
      options_(std::move(options)),
      bytes_(parts_, source, options_) {
  options_.pack &= parts.options.pack;
}

// Asserts that the put is still usable. After a failed read, it would publish a truncated file.
void PendingPut::begin_call() {
  CHECK(takes_calls_, "the put of {} has ended, or another call of it is under way", path_);
  takes_calls_ = false;
}

Task<Result<metadata::ObjectOutcome>> PendingPut::store(PutTarget target) {
  begin_call();
  CO_TRY(outcome, co_await store_bytes(target));
  takes_calls_ = true;
  co_return outcome;
}

Task<> PendingPut::abandon() {
  takes_calls_ = false;
  if (uploaded_) co_await uploaded_->lease->abandon();
}

Task<Result<metadata::ObjectOutcome>> PendingPut::store_bytes(PutTarget& target) {
  if (!std::exchange(begun_, true)) CO_TRY_VOID(co_await begin_storing(target));
  if (bytes_.storage_method() == StorageMethod::kPack && !packed_) co_await pack(target);
  if (bytes_.storage_method() == StorageMethod::kUpload && !uploaded_)
    co_return co_await upload(target);
  co_return metadata::ObjectOutcome::kDone;
}

Task<Result<void>> PendingPut::begin_storing(PutTarget& target) {
  CO_TRY_VOID(metadata::parse_path(path_));
  if (options_.in_blocks) co_return co_await choose_key(target, false);
  const auto inline_bytes = co_await parts_.session.inline_bytes();
  if (!inline_bytes) co_return fail(bytes_.source().refusal(inline_bytes.error()));
  if (const auto read = co_await bytes_.read_if_small(*inline_bytes); !read)
    co_return fail(bytes_.source().refusal(read.error()));
  const bool packs = bytes_.small() && bytes_.small()->size() > *inline_bytes;
  const bool empty = bytes_.small() && bytes_.small()->empty();
  // An empty file has nothing to hide, but S3 reports how an empty object is encrypted.
  if (!empty || target.object || names_key())
    CO_TRY_VOID(co_await choose_key(target, empty || packs));
  co_await bytes_.choose_storage_method(key_);
  co_return Result<void>();
}

// Checks the conditions first: unlike an upload, a refused put leaves dead bytes in the pack.
Task<> PendingPut::pack(PutTarget& target) {
  if (co_await is_in_vain(target)) co_return bytes_.upload_instead();
  auto packed = co_await parts_.packer.store(parts_.session, path_, options_.policy,
                                             bytes_.stored(), target.object.has_value());
  if (!packed) co_return bytes_.upload_instead();
  if (options_.trace != 0)
    parts_.env.trace(options_.trace, fmt::format("step=pack block={:016x} offset={}",
                                                 packed->block.value, packed->block_offset));
  packed_ = *std::move(packed);
}

// Whether the put's condition on the existing file is already known to fail.
Task<bool> PendingPut::is_in_vain(PutTarget& target) {
  if (target.in_place || (target.overwrite && !target.version)) co_return false;
  const auto found =
      co_await parts_.session.query_for<metadata::Attributes>(metadata::StatQuery{path_});
  const bool gone = !found && found.error().is(Code::kNotFound);
  if (!found) co_return target.version.has_value() && gone;
  co_return !target.overwrite || found->value.version() != *target.version;
}

Task<Result<metadata::ObjectOutcome>> PendingPut::upload(PutTarget& target) {
  auto started = co_await start(target);
  while (!started) {
    CO_TRY(again, co_await choose_key_again(target, started.error()));
    if (!again) break;
    started = co_await start(target);
  }
  if (!started && may_be_applied(started.error()))
    co_return fail(without_doubt(started.error()).in("nothing was stored"));
  if (!started) co_return fail(std::move(started).error());
  const auto* refused = std::get_if<metadata::ObjectChanged>(&started->value);
  if (refused != nullptr && refused->outcome != metadata::ObjectOutcome::kDone)
    co_return refused->outcome;
  const auto* begun = std::get_if<metadata::UploadStarted>(&started->value);
  if (begun == nullptr)
    co_return fail(Code::kUnavailable,
                   "nothing was stored: the metadata server answered another question");
  auto uploaded = co_await bytes_.upload(*begun, key_);
  if (!uploaded) co_return fail(bytes_.source().refusal(uploaded.error()));
  uploaded_ = *std::move(uploaded);
  co_return metadata::ObjectOutcome::kDone;
}

Task<Result<Session::At<metadata::Reply>>> PendingPut::start(PutTarget& target) {
  metadata::StartUpload operation{.path = path_,
                                  .policy = options_.policy,
                                  .overwrite = target.overwrite,
                                  .block_bytes = options_.block_bytes,
                                  .cell_bytes = options_.cell_bytes,
                                  .object = target.object,
                                  .encrypted = key_ || options_.sealed_by};
  // Clear the rewritten version's id, which StartUpload would take for the id of a new version.
  if (target.in_place && operation.object) operation.object->name.version.clear();
  return parts_.session.execute(std::move(operation));
}

}  // namespace dogfs::nodes
