// PendingPut: storing the bytes, inline, in a pack or as an upload.
#include "nodes/client/put/pending_put.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/mutation.h"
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
    : parts_(parts), path_(std::move(path)), source_(parts, source), options_(std::move(options)) {}

// A put that went on after a failed read would publish a part of its source.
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
  if (lease_) co_await lease_->abandon();
}

Task<Result<metadata::ObjectOutcome>> PendingPut::store_bytes(PutTarget& target) {
  if (std::holds_alternative<Unread>(stage_)) CO_TRY_VOID(co_await choose_stage(target));
  if (std::holds_alternative<ToUpload>(stage_)) co_return co_await upload(target);
  co_return metadata::ObjectOutcome::kDone;
}

Task<Result<void>> PendingPut::choose_stage(PutTarget& target) {
  CO_TRY_VOID(metadata::parse_path(path_));
  auto small = co_await read_small();
  if (!small) co_return fail(source_.refusal(small.error()));
  const bool packs = *small && (*small)->size() > inline_bytes_;
  const bool empty = *small && (*small)->empty();
  // An empty file has nothing to hide, but S3 reports how an empty object is encrypted.
  if (!empty || target.object || names_key())
    CO_TRY_VOID(co_await choose_key(target, empty || (packs && !MUTANT("M258"))));
  if (*small)
    co_await store_small(target, **std::move(small));
  else
    stage_ = ToUpload{};
  co_return Result<void>();
}

// All of the source, if it is short enough to be inline or packed.
Task<Result<std::optional<Buffer>>> PendingPut::read_small() {
  if (options_.in_blocks) co_return std::nullopt;
  CO_TRY(inline_bytes, co_await parts_.session.inline_bytes());
  inline_bytes_ = inline_bytes;
  const size_t limit =
      may_pack() ? std::max<size_t>(limits::kPackedBytesMax, inline_bytes) : inline_bytes;
  if (options_.size.value_or(0) > limit) co_return std::nullopt;
  co_return co_await source_.read_small(limit);
}

// Whoever says how a file is to be laid out gets it so.
bool PendingPut::may_pack() const {
  return options_.pack && parts_.options.pack && options_.block_bytes == 0 &&
         options_.cell_bytes == 0;
}

// Inline bytes travel with the publication. Bytes that cannot be packed are uploaded.
Task<> PendingPut::store_small(PutTarget& target, Buffer content) {
  const uint64_t stored_bytes = stored_size(content.size());
  const bool is_inline = content.size() <= inline_bytes_ && stored_bytes <= limits::kInlineBytesMax;
  // What is appended in vain stays; an upload is refused before, or leaves nothing.
  if (!is_inline &&
      (!may_pack() || stored_bytes > limits::kPackedBytesMax || co_await is_in_vain(target)))
    co_return upload_instead(std::move(content));
  Buffer stored = content;
  if (key_) stored = co_await encrypt_whole(parts_.env, *key_, content);
  if (is_inline) {
    stage_ = Inline{std::move(content), std::move(stored)};
    co_return;
  }
  auto packed = co_await parts_.packer.store(parts_.session, path_, options_.policy,
                                             std::move(stored), target.object.has_value());
  if (!packed) co_return upload_instead(std::move(content));
  if (options_.trace != 0)
    parts_.env.trace(options_.trace, fmt::format("step=pack block={:016x} offset={}",
                                                 packed->block.value, packed->block_offset));
  stage_ = Packed{std::move(content), *std::move(packed)};
}

// As far as can be seen: another file is there than the condition wants.
Task<bool> PendingPut::is_in_vain(PutTarget& target) {
  if (target.in_place || (target.overwrite && !target.version)) co_return false;
  const auto found =
      co_await parts_.session.query_for<metadata::Attributes>(metadata::StatQuery{path_});
  const bool gone = !found && found.error().is(Code::kNotFound);
  if (!found) co_return target.version.has_value() && gone;
  co_return !target.overwrite || found->value.version() != *target.version;
}

void PendingPut::upload_instead(Buffer content) {
  source_.carry(std::move(content));
  stage_ = ToUpload{};
}

Task<Result<metadata::ObjectOutcome>> PendingPut::upload(PutTarget& target) {
  auto started = co_await start(target);
  if (!started) {
    CO_TRY(again, co_await must_encrypt_after_all(target, started.error()));
    if (again) started = co_await start(target);
  }
  if (!lease_) co_return started;
  if (key_) source_.encrypt(*key_);
  if (options_.size) options_.size = stored_size(*options_.size);
  FileWriter writer(parts_, source_, options_, *lease_);
  const auto written = co_await writer.write();
  if (!written) {
    co_await lease_->abandon();
    co_return fail(source_.refusal(written.error()));
  }
  stage_ = *written;
  lease_->renew_in_background();
  co_return metadata::ObjectOutcome::kDone;
}

// With kDone, and only then, the put has a lease.
Task<Result<metadata::ObjectOutcome>> PendingPut::start(PutTarget& target) {
  metadata::StartUpload operation{.path = path_,
                                  .policy = options_.policy,
                                  .overwrite = target.overwrite,
                                  .block_bytes = options_.block_bytes,
                                  .cell_bytes = options_.cell_bytes,
                                  .object = target.object,
                                  .encrypted = key_.has_value()};
  // To StartUpload, a version id is that of a version to be made.
  if (target.in_place && operation.object) operation.object->name.version.clear();
  auto started = co_await parts_.session.execute(std::move(operation));
  if (!started && started.error().is(Code::kUnknown))
    co_return fail(Code::kUnavailable, "nothing was stored: {}", started.error().message);
  if (!started) co_return fail(std::move(started).error());
  const auto* refused = std::get_if<metadata::ObjectChanged>(&started->value);
  if (refused != nullptr && refused->outcome != metadata::ObjectOutcome::kDone)
    co_return refused->outcome;
  const auto* begun = std::get_if<metadata::UploadStarted>(&started->value);
  if (begun == nullptr)
    co_return fail(Code::kUnavailable,
                   "nothing was stored: the metadata server answered another question");
  lease_.emplace(parts_, *begun);
  co_return metadata::ObjectOutcome::kDone;
}

}  // namespace dogfs::nodes
