// PendingPut: publishing the stored bytes, by PutInline, PutPacked or Publish.
#include "core/base/outcome.h"
#include "nodes/client/put/pending_put.h"
#include "nodes/transport/lost_group.h"

namespace dogfs::nodes {
namespace {

metadata::PublishCondition publish_condition_of(const PutTarget& target) {
  using metadata::PublishCondition;
  if (target.in_place) return PublishCondition::kRewrite;
  if (target.version) return PublishCondition::kIfVersion;
  return target.overwrite ? PublishCondition::kOverwrite : PublishCondition::kIfAbsent;
}

bool is_refused_object(const PutResult& result) {
  return result.object.outcome != metadata::ObjectOutcome::kDone;
}

}  // namespace

// Each retry adds encryption or falls back to the next storage method, so there are at most four
// passes.
Task<Result<PutResult>> PendingPut::publish(Publication publication) {
  begin_call();
  std::optional<PutResult> result;
  while (!result) {
    CO_TRY(outcome, co_await store_bytes(publication.target));
    if (outcome != metadata::ObjectOutcome::kDone) {
      result = PutResult{.object = {outcome}};
      break;
    }
    CO_TRY(published, co_await publish_stage(publication));
    result = std::move(published);
  }
  takes_calls_ = is_refused_object(*result);
  co_return *std::move(result);
}

PendingPut::Attempt PendingPut::publish_stage(Publication& publication) {
  if (bytes_.storage_method() == StorageMethod::kInline) return publish_inline(publication);
  return bytes_.storage_method() == StorageMethod::kPack ? publish_packed(publication)
                                                         : publish_upload(publication);
}

// Executes the operation that creates the file. Drops the mtime if the cluster cannot store it.
template <class Operation>
Task<Result<PutResult>> PendingPut::make_file(Operation operation, Publication& publication) {
  const PutTarget& target = publication.target;
  operation.path = path_;
  operation.condition = publish_condition_of(target);
  operation.version = target.version.value_or(metadata::FileVersion());
  operation.keep = target.keep;
  operation.object = target.object;
  operation.attributes = publication.attributes;
  operation.modified = publication.modified;
  operation.restored = publication.restored;
  operation.key = key_ ? key_->reference : options_.sealed_by;
  auto made = co_await parts_.session.execute(operation);
  if (!made && made.error().is(Code::kUnsupported) && operation.modified) {
    operation.modified.reset();
    made = co_await parts_.session.execute(std::move(operation));
  }
  if (!made) co_return fail(std::move(made).error());
  PutResult out{.position = made->position};
  if (auto* changed = std::get_if<metadata::ObjectChanged>(&made->value))
    out.object = std::move(*changed);
  if (key_) out.encryption = {key_->reference, key_name_};
  co_return out;
}

// Completes the result of an inline or packed put, and reports all its bytes as progress at once.
PutResult PendingPut::small_result(PutResult made) const {
  if (is_refused_object(made)) return made;
  made.bytes = bytes_.small()->size();
  if (options_.progress) options_.progress(made.bytes);
  return made;
}

PendingPut::Attempt PendingPut::publish_inline(Publication& publication) {
  auto made = co_await make_file(metadata::PutInline{.policy = options_.policy,
                                                     .content = std::string(bytes_.stored().text()),
                                                     .block_bytes = options_.block_bytes,
                                                     .cell_bytes = options_.cell_bytes},
                                 publication);
  if (made) co_return small_result(*std::move(made));
  CO_TRY(again, co_await choose_key_again(publication.target, made.error()));
  if (again) {
    co_await bytes_.choose_storage_method(key_);
    co_return std::nullopt;
  }
  if (!made.error().is(Code::kUnsupported)) co_return fail(std::move(made).error());
  // A cluster that is being upgraded does not know inline files yet.
  bytes_.upload_instead();
  co_return std::nullopt;
}

PendingPut::Attempt PendingPut::publish_packed(Publication& publication) {
  auto made = co_await make_file(metadata::PutPacked{.policy = options_.policy,
                                                     .pack = packed_->pack,
                                                     .block = packed_->block,
                                                     .block_offset = packed_->block_offset,
                                                     .length = bytes_.stored().size(),
                                                     .receipt = packed_->receipt},
                                 publication);
  if (made) co_return small_result(*std::move(made));
  if (made.error().is(Code::kNoSpace)) parts_.packer.avoid(path_);
  if (leave_pack_after(made.error())) co_return std::nullopt;
  co_return fail(std::move(made).error());
}

bool PendingPut::leave_pack_after(const Error& error) {
  if (bytes_.storage_method() != StorageMethod::kPack || !packed_) return false;
  const bool refused_here = is_transient_refusal(error) || error.is(Code::kNotFound) ||
                            error.is(Code::kUnsupported) ||
                            (error.is(Code::kDenied) && !packed_->receipt.empty());
  // Falling back to an upload cannot help if the metadata group is unavailable.
  if (!refused_here || lacks_group(error)) return false;
  parts_.packer.forget(path_);
  bytes_.upload_instead();
  return true;
}

PendingPut::Attempt PendingPut::publish_upload(Publication& publication) {
  Lease& lease = *uploaded_->lease;
  const WrittenBlocks& blocks = uploaded_->blocks;
  auto made = co_await make_file(
      metadata::Publish{.file = lease.id(), .epoch = lease.epoch(), .length = blocks.bytes},
      publication);
  if (made && is_refused_object(*made)) co_return *std::move(made);
  if (made || may_be_applied(made.error())) lease.hand_over();
  if (made) {
    made->bytes = bytes_.source().plain_bytes(blocks.bytes);
    made->blocks_below_full_width = blocks.below_full_width;
    made->deduplicated_bytes = blocks.deduplicated_bytes;
    co_return *std::move(made);
  }
  co_await lease.abandon();
  // If the directory now demands encryption, return a retryable error: the next put will encrypt.
  const auto again = co_await choose_key_again(publication.target, made.error());
  if (again && *again)
    co_return fail(Code::kUnavailable, made.error(),
                   "nothing was stored: the directory of {:?} became encrypted while its bytes "
                   "came unencrypted; try again",
                   path_);
  if (!again)
    co_return fail(Code::kUnavailable, made.error(), "nothing was stored: {}",
                   made.error().message);
  co_return fail(std::move(made).error());
}

}  // namespace dogfs::nodes
