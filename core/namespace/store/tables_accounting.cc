// The part of Tables that keeps counters and sets in step with each row that comes or goes.

#include "core/base/limits.h"
#include "core/base/mutation.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/store/stored_rows.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

// What one row adds to the counters.
void count_row(Counters& counters, const key::Parsed& key, std::string_view value, int sign) {
  if (key.tag == Tag::kDirectory) {
    if (must_decode<DirectoryRow>(value).conversion) count(counters.conversions, sign);
    return peek_packs(value) ? void() : count(counters.directories, sign);
  }
  if (key.tag == Tag::kSession && !key::request_of(key.tail)) {
    return count(counters.sessions, sign);
  }
  if (key.tag == Tag::kFile) {
    const FileState state = peek_file_state(value);
    if (state == FileState::kUpload && !peek_pin(value)) count(counters.uploads, sign);
    if (state == FileState::kPublished && !peek_pack(value)) count(counters.files, sign);
  }
  if (key.tag == Tag::kReferrer) {
    return count(counters.packed_bytes, sign, must_decode<ReferrerRow>(value).bytes);
  }
  if (key.tag == Tag::kKnown) return count(counters.known_blocks, sign);
  if (key.tag == Tag::kOldRow) {
    count(counters.old_rows, sign);
    return count(counters.old_row_bytes, sign, sizeof(key.id) + 1 + key.tail.size() + value.size());
  }
  if (key.tag != Tag::kBlock) return;
  const auto block = must_decode<BlockRow>(value);
  count(counters.garbage_bytes, sign, block.former_bytes());
  if (block.is_garbage()) {
    count(counters.garbage_blocks, sign);
    return count(counters.garbage_bytes, sign, block.placed_bytes());
  }
  count(counters.blocks, sign);
  if (block.held_since != 0) count(counters.held_bytes, sign, block.length);
  count(counters.placed_bytes, sign, block.placed_bytes());
  if (block.converts_to) {
    count(counters.converting_blocks, sign);
    count(counters.converting_bytes, sign, block.length);
  }
  if (block.pack) count(counters.pack_bytes, sign, block.length);
  if (block.state == BlockState::kSealed) count(counters.block_bytes, sign, block.length);
  if (block.append) {
    if (block.has_log()) count(counters.append_blocks, sign);
    count(counters.former_generations, sign, block.append->former.size());
  }
  if (block.state == BlockState::kSealed && block.stands_in_for)
    count(counters.stand_in_blocks, sign);
  const bool narrow = block.durable_shards() < block.policy.width();
  if (block.state == BlockState::kSealed && narrow) count(counters.blocks_below_full_width, sign);
}

}  // namespace

void Tables::account(const key::Parsed& parsed, std::string_view value, Act act) {
  const int sign = act == Act::kWritten ? 1 : -1;
  if (listeners_ != nullptr)
    for (RowListener* listener : *listeners_) listener->row_changed(parsed, value, sign);
  count(row_bytes_, sign, sizeof(parsed.id) + 1 + parsed.tail.size() + value.size());
  if (counts_row(parsed)) {
    count_row(counters_, parsed, value, sign);
    count_space(space_.counts, parsed.tag, value, sign);
  }
  if (own_ == nullptr) account_for_snapshots(parsed, value, sign);
  if (own_ == nullptr) rewrites_.account(parsed, value, sign, journal_.now());
  switch (parsed.tag) {
    case Tag::kShared:
    case Tag::kLock:
    case Tag::kGroup:
    case Tag::kDecision: return account_group_row(parsed, value, sign);
    case Tag::kFile:
      account_lingering(parsed, value, sign);
      return account_upload(parsed, value, sign);
    case Tag::kDirectory: return account_directory(InodeId(parsed.id), value, sign);
    case Tag::kDentry:
      account_directory_name(parsed, value, sign);
      return account_old_versions(parsed, value, sign);
    case Tag::kOutbox: return account_outbox(parsed, sign);
    case Tag::kBlock:
      garbage_.account(BlockId(parsed.id), value, sign);
      return account_append(BlockId(parsed.id), value, sign);
    case Tag::kSession: return account_session(parsed, value, act);
    case Tag::kSlot:
      if (sign > 0) slots_[slot_of(InodeId(parsed.id))] = must_decode<SlotRow>(value);
      if (act == Act::kErased) slots_.erase(slot_of(InodeId(parsed.id)));
      return;
    case Tag::kSettings:
      if (sign > 0) settings_ = must_decode<SettingsRow>(value);
      return;
    default: return;
  }
}

// A row that is written again keeps what the directory holds: only erase() takes the place away.
void Tables::account_directory(InodeId directory, std::string_view value, int sign) {
  const auto row = must_decode<DirectoryRow>(value);
  if (row.quota != Quota())
    sign > 0 ? void(quotas_[directory] = row.quota) : void(quotas_.erase(directory));
  if (!row.parent && directory != kRootDirectory)
    sign > 0 ? void(detached_.insert(directory)) : void(detached_.erase(directory));
  if (row.packs && sign > 0) packs_ = directory;
  if (row.packs && sign < 0 && packs_ == directory) packs_ = InodeId(0);
  rewrites_.account(directory, row, sign);
  account_objects(directory, row, sign);
  if (sign < 0) return;
  Directory& known = directories_[directory];
  known.parent = row.parent;
  known.layout = row.layout();
  known.has_default_acl = !row.attributes.protection.default_acl.empty();
  constexpr uint16_t kAllEnter = 0111;
  // Mutant M5307: a directory stays open after its mode was changed.
  known.lets_all_enter = (row.attributes.protection.acl.empty() &&
                          (row.attributes.mode.value_or(kAllEnter) & kAllEnter) == kAllEnter) ||
                         (known.lets_all_enter && MUTANT("M5307"));
  known.implied = has_label(row.attributes.labels, kImpliedLabel);
}

void Tables::account_objects(InodeId directory, const DirectoryRow& row, int sign) {
  const Labels& labels = row.attributes.labels;
  if (row.parent == kRootDirectory) {
    if (versioning_of(labels) != Versioning::kNever) count(versioned_buckets_, sign);
    sign > 0 ? void(buckets_[directory] = bucket_settings(directory, labels))
             : void(buckets_.erase(directory));
  }
  auto key = find_label(labels, LabelKind::kXattr, kKeyLabel);
  if (!key || key->size() > limits::kKeyBytesMax) return;
  if (row.parent) {
    Directory& parts = directories_[directory];
    parts.holds_parts = sign > 0;
    count(space_.counts.part_bytes, sign, parts.below.bytes);
  }
  MultipartUpload upload{row.parent, *std::move(key), directory};
  sign > 0 ? void(multipart_uploads_.insert(std::move(upload)))
           : void(multipart_uploads_.erase(upload));
}

void Tables::account_old_versions(const key::Parsed& parsed, std::string_view value, int sign) {
  const InodeId directory(parsed.id);
  if (parsed.tail != kOldVersions) return;
  if (sign > 0 && must_decode_dentry(value, directory).kind == EntryKind::kDirectory)
    old_version_holders_.insert(directory);
  else
    old_version_holders_.erase(directory);
}

void Tables::account_upload(const key::Parsed& parsed, std::string_view value, int sign) {
  if (peek_file_state(value) != FileState::kUpload) return;
  const FileHandle file{InodeId(parsed.id), key::file_of(parsed.tail)};
  const auto row = must_decode<FileRow>(value);
  if (row.holds)
    sign > 0 ? void(pins_.insert(*row.holds)) : void(pins_.erase(pins_.find(*row.holds)));
  const LeaseKind kind = *row.lease();
  leases_[std::to_underlying(kind)] += sign;
  if (sign < 0) {
    uploads_.erase(file);
    return;
  }
  uploads_[file] = {.file = file, .client = row.client, .epoch = row.epoch, .kind = kind};
}

void Tables::account_session(const key::Parsed& parsed, std::string_view value, Act act) {
  if (key::request_of(parsed.tail)) return;
  const ClientId client = key::client_of(parsed.tail);
  if (act == Act::kWritten) sessions_[client] = must_decode<SessionRow>(value);
  if (act == Act::kErased) sessions_.erase(client);
}

void Tables::account_append(BlockId block, std::string_view value, int sign) {
  if (!peek_append(value)) return;
  const auto row = must_decode<BlockRow>(value);
  if (row.is_garbage()) return;
  const auto note = [&](std::set<BlockId>& blocks) {
    sign > 0 ? void(blocks.insert(block)) : void(blocks.erase(block));
  };
  if (row.has_log()) note(appends_);
  if (!row.append->former.empty()) note(formers_);
}

void Tables::account_outbox(const key::Parsed& parsed, int sign) {
  const OutboxKind kind = key::outbox_kind_of(parsed.tail);
  if (kind != OutboxKind::kGarbage) {
    const std::string key =
        key::outbox(slot_of(InodeId(parsed.id)), kind, key::outbox_id_of(parsed.tail));
    sign > 0 ? void(removals_.insert(key)) : void(removals_.erase(key));
    return;
  }
  const Slot slot = slot_of(BlockId(parsed.id));
  uint64_t& count_of_slot = garbage_slots_[slot];
  count(count_of_slot, sign);
  if (count_of_slot == 0) garbage_slots_.erase(slot);
}

Counters Tables::scan_counters() const {
  Counters counters;
  for (auto at = rows_.seek(""); at.valid(); at.next()) {
    const auto parsed = must_parse(at.key());
    if (counts_row(parsed)) count_row(counters, parsed, at.value(), 1);
  }
  return counters;
}

}  // namespace dogfs::metadata
