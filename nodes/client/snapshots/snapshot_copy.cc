// Implements copy_from_snapshot(), which tree_snapshots.h declares.

#include <optional>
#include <utility>
#include <variant>

#include "core/base/outcome.h"
#include "core/namespace/api/path.h"
#include "nodes/client/byte_copy.h"
#include "nodes/client/lease/lease.h"
#include "nodes/client/open_file.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {
namespace {

Task<Result<std::optional<Changed>>> try_to_share(Client& client, Client& past, SnapshotCopy copy) {
  const PutParts parts = client.put_parts();
  metadata::SnapshotFileQuery query{copy.from, copy.file};
  metadata::CopyFromSnapshot step{copy.to, !copy.overwrite, copy.attributes};
  step.restored = std::move(copy.restored);
  for (std::optional<Lease> lease;; query.from = step.part.next) {
    auto part = co_await past.put_parts().session.query_for<metadata::SnapshotFilePart>(query);
    if (!part && part.error().is(Code::kDenied)) co_return std::nullopt;
    if (!part) co_return fail(std::move(part).error());
    step.part = std::move(part->value);
    auto done = co_await parts.session.execute(step);
    if (!done && done.error().is(ErrorReason::kWeakerBlocks)) co_return std::nullopt;
    // Only the last step creates the file, so after an earlier step the copy has surely not
    // appeared.
    if (!done && step.part.next != 0) co_return fail(without_doubt(std::move(done).error()));
    if (!done) co_return fail(std::move(done).error());
    const auto* more = std::get_if<metadata::UploadStarted>(&done->value);
    if (more == nullptr) {
      if (lease) lease->hand_over();
      co_return Changed{done->position};
    }
    step.upload = more->file;
    if (!lease) lease.emplace(parts.leases(), more->file, more->epoch).keep();
  }
}

Task<Result<metadata::Attributes>> source_in_snapshot(Client& past, SnapshotCopy copy) {
  if (!copy.file) co_return co_await past.attributes(copy.from);
  const metadata::InodeQuery query{.inode = {.file = *copy.file}, .labels = true};
  CO_TRY(found, co_await past.put_parts().session.query_for<metadata::InodeFound>(query));
  const metadata::InodeStatus& status = found.value.status;
  metadata::Attributes out{.modified = status.modified,
                           .inode = {.owner = status.owner,
                                     .group = status.group,
                                     .labels = std::move(found.value.labels),
                                     .protection = status.protection},
                           .type = status.type,
                           .link_target = found.value.target};
  if (status.mode != metadata::InodeStatus::kNoMode)
    out.inode.mode = static_cast<uint16_t>(status.mode);
  if (!found.value.layout.key_name.empty())
    out.encryption.emplace().key_name = found.value.layout.key_name;
  co_return out;
}

Task<Result<Changed>> copy_bytes_from_snapshot(Client& client, Client& past, SnapshotCopy copy) {
  CO_TRY(source, co_await source_in_snapshot(past, copy));
  if (source.type != metadata::FileType::kRegular)
    co_return fail(Code::kDenied, "{} is a {}, which only an administrator can restore",
                   metadata::shown(copy.from), metadata::file_type_name(source.type));
  if (copy.from.empty()) copy.from = "/";
  CO_TRY(file, co_await past.open(copy.from, {.file = copy.file}));
  const metadata::Copy paths{.from = copy.from, .to = copy.to};
  PutOptions options{
      .overwrite = copy.overwrite,
      .attributes = copy.attributes.value_or(attributes_to_copy(paths, std::move(source.inode))),
      .modified = source.modified,
      .size = file->length()};
  if (client.put_parts().options.asker) options.attributes.owner.clear();
  if (source.encryption) options.encryption.key_name = source.encryption->key_name;
  OpenFileSource bytes(*file);
  CO_TRY(stored, co_await client.put(copy.to, bytes, std::move(options)));
  co_return Changed{stored.position};
}

}  // namespace

Task<Result<std::optional<Changed>>> share_from_snapshot(Client& client, Client& past,
                                                         SnapshotCopy copy) {
  auto shared = co_await try_to_share(client, past, copy);
  // A block is also gone if its bytes have just moved. A deleted snapshot fails each attempt.
  constexpr int kSharingAttemptsMax = 4;
  for (int i = 1; i < kSharingAttemptsMax && !shared && shared.error().is(ErrorReason::kNoSnapshot);
       ++i)
    shared = co_await try_to_share(client, past, copy);
  co_return shared;
}

Task<Result<Changed>> copy_from_snapshot(Client& client, SnapshotCopy copy) {
  const auto past = client.at_snapshot(copy.snapshot);
  CO_TRY(shared, co_await share_from_snapshot(client, *past, copy));
  if (shared) co_return *std::move(shared);
  co_return co_await copy_bytes_from_snapshot(client, *past, std::move(copy));
}

}  // namespace dogfs::nodes
