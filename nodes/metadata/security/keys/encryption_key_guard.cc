#include "nodes/metadata/security/keys/encryption_key_guard.h"

#include <algorithm>

#include "core/encryption/data_keys.h"
#include "core/encryption/given_up_keys.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/encryption/key_names.h"
#include "core/namespace/api/visit_kind.h"
#include "core/namespace/rules/encryption/encrypted_files.h"
#include "core/namespace/rules/encryption/key_ring.h"

namespace dogfs::nodes {
namespace {

std::string_view user_of(const std::optional<metadata::Asker>& asker) {
  return asker ? std::string_view(asker->user) : std::string_view();
}

template <class Operation>
const metadata::KeyReference* key_of_put(const Operation& operation) {
  if constexpr (requires { operation.key->seed; }) return operation.key ? &*operation.key : nullptr;
  return nullptr;
}

}  // namespace

std::unexpected<Error> EncryptionKeyGuard::missing(std::string_view needed) {
  held_.note_missing_key();
  std::string why = held_.read_failure();
  if (!held_.has_source()) why = "it was started without one";
  if (why.empty()) why = "it was given another";
  return fail(Code::kUnavailable,
              "the metadata server lacks {}: {}. Give it the key with --master-key-file or "
              "--master-key-command; dogfs admin key list shows who holds which",
              needed, why);
}

Result<crypto::Key> EncryptionKeyGuard::open(const metadata::RingKey& row) {
  const std::string name = metadata::encode(row);
  if (const auto known = opened_.find(name); known != opened_.end()) return known->second;
  const metadata::RingKey wrapped = encryption::row_before_abandonment(row);
  auto key = held_.keys().unwrap(wrapped);
  if (!key && encryption::is_given_up(row))
    return fail(Code::kCorrupt,
                "key {} of the ring needs master key {:016x}, which was given up as lost. If it is "
                "found, add it to the end of the master key's file, and run: dogfs admin key "
                "rotate-master",
                row.id, wrapped.master);
  if (!key && key.error().is(Code::kNotFound))
    return missing(fmt::format("master key {:016x}", row.master));
  if (opened_.size() >= 2 * metadata::kRingKeysMax) opened_.clear();
  if (key) opened_.emplace(name, *key);
  return key;
}

Result<crypto::Key> EncryptionKeyGuard::open(View view, uint32_t id) {
  if (const auto row = view.state.tables().ring_key(id)) return open(*row);
  return fail(view.current ? Code::kCorrupt : Code::kUnavailable, "the key ring has no key {}", id);
}

Result<void> EncryptionKeyGuard::admit(View view, const metadata::Command& command) {
  const auto* key =
      metadata::visit_kind([](const auto& op) { return key_of_put(op); }, command.operation);
  if (key != nullptr) return admit_key(view, *key, user_of(command.asker));
  if (const auto* put = std::get_if<metadata::PutInline>(&command.operation))
    return admit_plain(view, *put);
  if (const auto* write = std::get_if<metadata::WriteInode>(&command.operation);
      write != nullptr && write->bytes)
    return admit_plain(view, {.path = write->inode.opening.path, .content = write->bytes->content});
  if (const auto* change = std::get_if<metadata::ChangeKeyRing>(&command.operation))
    return admit_ring(view, *change);
  if (std::holds_alternative<metadata::BeginImport>(command.operation)) return admit_import(view);
  return {};
}

// Refuses an import if the key ring has keys: it would replace them, or never finish. The state
// machine itself refuses a cluster that has files.
Result<void> EncryptionKeyGuard::admit_import(View view) {
  const metadata::Tables& tables = view.state.tables();
  if (tables.settings().importing || tables.unguarded().counters().files > 0 || !tables.ring_key(1))
    return {};
  return fail(Code::kPrecondition,
              "keys were created in this cluster, and an export brings its own key ring. Nothing "
              "was changed. Start the metadata server again with an empty directory, and import "
              "before any key is created");
}

Result<void> EncryptionKeyGuard::admit_ring(View view, const metadata::ChangeKeyRing& change) {
  const metadata::Tables& tables = view.state.tables();
  bool gives_up = false;
  for (const metadata::RingKey& row : change.keys) {
    if (!encryption::is_given_up(row)) {
      TRY_VOID(open(row));
      continue;
    }
    const auto old = tables.ring_key(row.id);
    if (!old || encryption::abandoned_key_row(*old, row.master) != row)
      return fail(Code::kPrecondition, "the key ring was changed meanwhile; try again");
    gives_up = gives_up || !encryption::is_given_up(*old);
  }
  if (gives_up && view.state.settings().cluster_version < metadata::kKeyReplacementVersion)
    return fail(Code::kUnsupported,
                "giving up a master key needs cluster version {}; run: dogfs admin upgrade",
                metadata::kKeyReplacementVersion);
  const auto first = tables.ring_key(1);
  if (change.keys.empty() || (first && first->master == change.keys[0].master && !gives_up))
    return {};
  return admit_master(change, gives_up);
}

// Checks that all servers have the same master key. A mismatch would else show only at a failover.
Result<void> EncryptionKeyGuard::admit_master(const metadata::ChangeKeyRing& change,
                                              bool gives_up) {
  TRY(census, watch_.inventory_for(metadata::encode(change.keys.back())));
  if (gives_up) TRY_VOID(census.check_is_lost());
  auto first = census.common_first_key();
  // An empty key ring without a common master key means that encryption is not set up.
  if (!first && census.needed == 0) first.error().code = Code::kUnsupported;
  if (!first) return fail(first.error());
  if (*first == change.keys[0].master) return {};
  return fail(Code::kPrecondition, "the master key's file was changed meanwhile; try again");
}

// Refuses plain inline bytes for an encrypted directory early, so that they never enter the log.
Result<void> EncryptionKeyGuard::admit_plain(View view, const metadata::PutInline& put) {
  if (put.content.empty() || !view.state.tables().ring_key(1)) return {};
  if (!view.current) return fail(Code::kUnavailable, "the leader is new; try again in a moment");
  if (!metadata::is_for_encrypted_directory(view.state.tables(), put)) return {};
  return metadata::unencrypted_put_error(put.object ? put.object->name.key : put.path);
}

Result<void> EncryptionKeyGuard::admit_key(View view, const metadata::KeyReference& key,
                                           std::string_view user) {
  if (key.by_customer()) return {};
  TRY(ring_key, open(view, key.ring_key));
  if (encryption::was_granted(ring_key, key, user)) return {};
  return fail(Code::kDenied, "the file's key was not granted to this writer; put the file again");
}

Result<void> EncryptionKeyGuard::add_data_keys(View view, metadata::FileLocation& location) {
  const auto add = [&](const metadata::KeyReference& reference, std::string& to) -> Result<void> {
    if (reference.by_customer()) return {};
    TRY(ring_key, open(view, reference.ring_key));
    const crypto::Key key = grants_.data_key_of(ring_key, reference);
    to = crypto::view(key);
    return {};
  };
  // Skip the segment of a file written in place: it only names a key, and may hold none of its
  // bytes.
  for (metadata::LocatedSegment& located : location.segments)
    if (!location.in_pieces) TRY_VOID(add(located.segment.key, located.data_key));
  for (metadata::LocatedPiece& piece : location.pieces)
    if (piece.sealed) TRY_VOID(add(piece.sealed->key, piece.data_key));
  return {};
}

// A new key is wrapped like the others, so the ring always has one master key.
Result<void> EncryptionKeyGuard::add_change(const metadata::KeyRingQuery& query,
                                            metadata::KeyRingFound& found) {
  found.masters = held_.stored();
  found.trouble = held_.read_failure();
  if (query.add.empty() && !query.rewrap) return {};
  const bool takes_first = query.rewrap || found.keys.empty();
  if (takes_first && found.masters.empty()) {
    auto none = missing("a master key");
    if (found.keys.empty()) none.error().code = Code::kUnsupported;  // encryption is not set up
    return none;
  }
  metadata::ChangeKeyRing& change = found.change;
  change.keys = found.keys;
  change.from_master = found.keys.empty() ? 0 : found.keys.front().master;
  const uint64_t master = takes_first ? found.masters[0] : change.from_master;
  if (std::ranges::count(held_.keys().fingerprints(), master) == 0)
    return missing(fmt::format("master key {:016x}", master));
  for (metadata::RingKey& row : change.keys) {
    const auto key = open(row);
    const bool given_up = encryption::is_given_up(row);
    if (!key && !given_up) return fail(key.error());
    if (key && (given_up || row.master != master))
      held_.keys().wrap(row, *key, master, env_.secret_key());
    row.master = master;
  }
  if (query.add.empty()) return {};
  TRY_VOID(metadata::check_key_name(query.add));
  if (change.keys.size() == metadata::kRingKeysMax)
    return fail(Code::kTooLarge, "the key ring has {} keys, which is the most", change.keys.size());
  metadata::RingKey row{.id = static_cast<uint32_t>(change.keys.size() + 1),
                        .name = query.add,
                        .created = env_.wall_now()};
  const crypto::Key key = env_.secret_key();
  held_.keys().wrap(row, key, master, env_.secret_key());
  change.keys.push_back(std::move(row));
  return {};
}

metadata::QueryResponse EncryptionKeyGuard::answer(View view, const metadata::Question& question) {
  auto answer = view.state.answer(question.query, question.asker ? &*question.asker : nullptr);
  if (!answer) return answer;
  if (auto* location = std::get_if<metadata::FileLocation>(&*answer)) {
    TRY_VOID(add_data_keys(view, *location));
  } else if (auto* object = std::get_if<metadata::ObjectFound>(&*answer)) {
    // Without its keys the location is dropped. The reader then asks again, and gets the error.
    if (object->location && !add_data_keys(view, *object->location)) object->location.reset();
  } else if (auto* inode = std::get_if<metadata::InodeFound>(&*answer)) {
    if (inode->location) TRY_VOID(add_data_keys(view, *inode->location));
  } else if (auto* grant = std::get_if<metadata::KeyGrant>(&*answer)) {
    TRY(key, open(view, grant->ring_key));
    *grant =
        encryption::make_grant(grant->ring_key, key, user_of(question.asker), env_.secret_key());
  } else if (auto* ring = std::get_if<metadata::KeyRingFound>(&*answer)) {
    TRY_VOID(add_change(std::get<metadata::KeyRingQuery>(question.query), *ring));
  }
  return answer;
}

}  // namespace dogfs::nodes
