// PendingPut: whether a put is encrypted, and with which key.
#include "core/base/outcome.h"
#include "core/namespace/api/encryption/plain_refusals.h"
#include "nodes/client/put/pending_put.h"
#include "nodes/client/put/put_keys.h"

namespace dogfs::nodes {

bool PendingPut::names_key() const {
  return !options_.encryption.key_name.empty() || !options_.encryption.customer_key.empty();
}

// Without `ask`, a client that has met no encrypted directory does not look up the layout: the
// leader refuses a plain inline put or upload before any byte is stored. A packed put has to ask,
// because its bytes reach the pack before the leader sees the put.
Task<Result<void>> PendingPut::choose_key(PutTarget& target, bool ask) {
  if (options_.sealed_by) co_return Result<void>();
  PutEncryption wanted = options_.encryption;
  if (!names_key()) {
    DirectoryLayouts& layouts = parts_.packer.layouts();
    if (!ask && !layouts.may_be_encrypted(path_)) co_return Result<void>();
    const auto layout = co_await layouts.find(parts_.session, path_, target.object.has_value());
    if (!layout && is_transient(layout.error()))
      co_return fail(bytes_.source().refusal(layout.error()));
    if (!layout) options_.pack = false;  // the put's own request will say what is wrong
    if (!layout || layout->encryption_key.empty()) co_return Result<void>();
    wanted.key_name = layout->encryption_key;
  }
  key_name_ = wanted.key_name;
  CO_TRY(key, co_await parts_.keys.make(parts_.session, std::move(wanted)));
  key_ = std::move(key);
  co_return Result<void>();
}

// True: the error came from an encrypted directory that refuses plain bytes, and another attempt
// may succeed. The put has that directory's key now, or the directory is encrypted no more.
Task<Result<bool>> PendingPut::choose_key_again(PutTarget& target, Error refused) {
  if (key_ || !refused.is(Code::kUnsupported)) co_return false;
  parts_.packer.forget(path_);
  CO_TRY_VOID(co_await choose_key(target, true));
  if (key_ || !metadata::is_plain_put_refusal(refused)) co_return key_.has_value();
  const auto layout =
      co_await parts_.packer.layouts().find(parts_.session, path_, target.object.has_value());
  if (!layout && layout.error().is(Code::kDenied)) co_return false;
  // The leader refuses plain inline bytes before it checks their path.
  const bool no_directory =
      !layout && (layout.error().is(Code::kNotFound) || layout.error().is(Code::kPrecondition));
  if (no_directory && !target.object) co_return fail(layout.error());
  if (!std::exchange(met_changed_directory_, true)) co_return true;
  co_return fail(Code::kUnavailable,
                 "nothing was stored: the directory of {:?} was removed, or its encryption "
                 "changed, during the put; try again",
                 path_);
}

}  // namespace dogfs::nodes
