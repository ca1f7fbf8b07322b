#include "core/namespace/store/tables.h"

#include <vector>

#include "core/base/check.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/store/hidden_names.h"
#include "core/namespace/store/response_coding.h"
#include "core/namespace/store/stored_rows.h"

namespace dogfs::metadata {
namespace {

// Ids of a slot count up to here.
constexpr uint64_t kCounterEnd = uint64_t{1} << kCounterBits;

uint64_t mix(uint64_t x) {
  x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9;
  x = (x ^ (x >> 27)) * 0x94d049bb133111eb;
  return x ^ (x >> 31);
}

}  // namespace

// --- Reading ---

std::optional<std::string_view> Tables::find(const std::string& key) const {
  if (guard_ != nullptr) guard_->read(key);
  return rows_.find(key);
}

template <class Row>
std::optional<Row> Tables::read(const std::string& key) const {
  const auto bytes = find(key);
  if (!bytes) return std::nullopt;
  return must_decode<Row>(*bytes);
}

void Tables::guard_directory(InodeId directory) const {
  if (guard_ != nullptr) guard_->read(key::directory(directory));
}

std::optional<DirectoryRow> Tables::directory(InodeId id) const {
  return read<DirectoryRow>(key::directory(id));
}
std::optional<DentryRow> Tables::dentry(InodeId directory, std::string_view name) const {
  const auto bytes = find(key::dentry(directory, name));
  if (!bytes) return std::nullopt;
  return must_decode_dentry(*bytes, directory);
}
std::optional<FileRow> Tables::file(FileHandle file) const {
  return read<FileRow>(key::file(file));
}
std::optional<BlockRow> Tables::block(BlockId block) const {
  return read<BlockRow>(key::block(block));
}
std::optional<ReferrerRow> Tables::referrer(BlockId block, InodeId file) const {
  return read<ReferrerRow>(key::referrer(block, file));
}

std::optional<KnownRow> Tables::known(InodeId directory, const Sha256Digest& digest) const {
  return read<KnownRow>(key::known(directory, digest));
}

bool Tables::referred(BlockId block) const { return first_referrer(block, InodeId()).has_value(); }

std::optional<FileHandle> Tables::first_referrer(BlockId block, InodeId from) const {
  const KeyInterval keys{key::referrer(block, from), key::all_of(block.value, Tag::kReferrer).end};
  if (guard_ != nullptr) guard_->read_first(keys, SlotRange::of(slot_of(block)));
  const auto at = rows_.seek(keys.begin);
  if (!at.valid() || at.key() >= keys.end) return std::nullopt;
  return FileHandle{must_decode<ReferrerRow>(at.value()).home,
                    key::file_of(must_parse(at.key()).tail)};
}

std::optional<SessionRow> Tables::session(ClientId client) const {
  const auto found = sessions_.find(client);
  return found == sessions_.end() ? std::nullopt : std::optional(found->second);
}
SlotRow Tables::slot(Slot slot) const {
  if (guard_ != nullptr) guard_->read(key::slot(slot));
  const auto found = slots_.find(slot);
  return found == slots_.end() ? SlotRow() : found->second;
}
std::optional<OutboxRow> Tables::outbox(Slot slot, OutboxKind kind, uint64_t id) const {
  return read<OutboxRow>(key::outbox(slot, kind, id));
}

std::optional<Response> Tables::result(ClientId client, RequestId request) const {
  const auto bytes = rows_.find(key::result(client, request));
  if (!bytes) return std::nullopt;
  auto response = decode_response(*bytes);
  CHECK(response.has_value(), "{}", response.error());
  return std::optional<Response>(std::in_place, *std::move(response));
}

std::optional<Tables::Entry> Tables::next_entry(InodeId directory, std::string_view after) const {
  // The smallest name after `after` is `after` with a zero byte behind it; no name holds one.
  auto entry = first_entry(directory, std::string(after).append(after.empty() ? 0 : 1, '\0'));
  return entry && !is_hidden_name(entry->name) ? std::move(entry) : std::nullopt;
}

std::optional<Tables::Entry> Tables::first_entry(InodeId directory, std::string_view from) const {
  const KeyInterval keys{key::dentry(directory, from),
                         key::all_of(directory.value, Tag::kDentry).end};
  guard_directory(directory);
  if (guard_ != nullptr) guard_->read_first(keys, slots_of_names(directory, shared(directory)));
  return entry_among(directory, keys);
}

std::optional<Tables::Entry> Tables::first_version(InodeId directory, std::string_view name,
                                                   uint64_t sequence) const {
  const KeyInterval keys{key::dentry(directory, version_name(name, sequence)),
                         key::dentry(directory, version_name(name, 0)) + '\0'};
  if (guard_ != nullptr) guard_->read_first(keys, SlotRange::of(slot_of_name(directory, name)));
  return entry_among(directory, keys);
}

std::optional<Tables::Entry> Tables::entry_among(InodeId directory, const KeyInterval& keys) const {
  const auto at = rows_.seek(keys.begin);
  if (!at.valid() || at.key() >= keys.end) return std::nullopt;
  return Entry{std::string(must_parse(at.key()).tail), must_decode_dentry(at.value(), directory)};
}

bool Tables::is_multipart_upload(const MultipartUpload& upload) const {
  guard_directory(upload.id);
  return multipart_uploads_.contains(upload);
}

const std::set<Tables::MultipartUpload>& Tables::multipart_uploads(InodeId uploads) const {
  if (guard_ == nullptr) return multipart_uploads_;
  for (auto at = next_entry(uploads, ""); at; at = next_entry(uploads, at->name))
    if (at->dentry.kind == EntryKind::kDirectory) guard_directory(at->dentry.id);
  return multipart_uploads_;
}

bool Tables::is_pinned(FileHandle file) const {
  if (guard_ != nullptr) guard_->read_facts(file);
  return pins_.contains(file);
}

InodeId Tables::directory_of_unsealed(FileHandle file) const {
  if (guard_ != nullptr) guard_->read_facts(file);
  return unsealed_.at(file);
}

bool Tables::has_admission() const {
  return settings_.settings.cluster_version >= kAdmissionVersion;
}

bool Tables::keeps_objects() const {
  return settings_.settings.cluster_version >= kObjectRowsVersion;
}

std::optional<VersionIdRow> Tables::version_id(InodeId directory, std::string_view name,
                                               std::string_view id) const {
  return read<VersionIdRow>(key::version_id(directory, name, id));
}

const BucketSettings& Tables::bucket(InodeId directory) const {
  static constexpr BucketSettings kNone;
  guard_directory(directory);
  const auto found = buckets_.find(directory);
  return found == buckets_.end() ? kNone : found->second;
}

bool Tables::has_default_acl(InodeId directory) const {
  if (settings_.settings.cluster_version < kProtectionVersion) return false;
  guard_directory(directory);
  const auto found = directories_.find(directory);
  return found != directories_.end() && found->second.has_default_acl;
}

bool Tables::lets_all_enter(InodeId directory) const {
  guard_directory(directory);
  const auto found = directories_.find(directory);
  return found != directories_.end() && found->second.lets_all_enter;
}

bool Tables::implied(InodeId directory) const {
  guard_directory(directory);
  const auto found = directories_.find(directory);
  return found != directories_.end() && found->second.implied;
}

// --- Writing ---

void Tables::put(InodeId directory, const DirectoryRow& row) {
  const bool was_implied = implied(directory);
  const bool existed = directories_.contains(directory);
  write(key::directory(directory), encode(row));
  if (existed && was_implied != implied(directory) && counts_name_of(directory))
    count_upwards(row.parent, {.keys = 1}, was_implied ? 1 : -1);
}
void Tables::put(InodeId directory, std::string_view name, std::string_view id,
                 const VersionIdRow& row) {
  write(key::version_id(directory, name, id), encode(row));
}
void Tables::erase_version_id(InodeId directory, std::string_view name, std::string_view id) {
  erase(key::version_id(directory, name, id));
}
// A guard may end the operation, and must do so before a name and its sums are half changed.
void Tables::guard_naming(InodeId directory, std::string_view name, const DentryRow* entry) const {
  if (guard_ == nullptr) return;
  if (const auto old = dentry(directory, name)) guard_->link(*old);
  if (entry != nullptr) guard_->link(*entry);
  guard_->write(key::dentry(directory, name), {});
}

void Tables::put(InodeId directory, std::string_view name, const DentryRow& row) {
  guard_naming(directory, name, &row);
  std::optional<DentryRow> before;
  write(key::dentry(directory, name), encode(row, directory),
        [&](std::string_view old) { before = must_decode_dentry(old, directory); });
  if (before) count_entry(directory, name, *before, -1);
  count_entry(directory, name, row, 1);
  note_name(directory, name, row, 1);
}
void Tables::put(FileHandle file, const FileRow& row) {
  write(key::file(file), encode(row, keeps_objects()));
}
void Tables::resize(InodeId directory, FileHandle file, const FileRow& row) {
  const DentryRow entry{.kind = EntryKind::kFile, .id = file.file, .home = file.home};
  if (guard_ != nullptr) guard_->write(key::file(file), directory);
  count_named(directory, entry, -1);
  put(file, row);
  count_named(directory, entry, 1);
  update_links(file, row);
}
void Tables::put(BlockId block, const BlockRow& row) { write(key::block(block), encode(row)); }
void Tables::put(BlockId block, InodeId file, const ReferrerRow& row) {
  write(key::referrer(block, file), encode(row));
}
void Tables::put(InodeId directory, const Sha256Digest& digest, const KnownRow& row) {
  write(key::known(directory, digest), encode(row));
}
void Tables::put(ClientId client, const SessionRow& row) {
  write(key::session(client), encode(row));
}
void Tables::put(ClientId client, RequestId request, const Response& response) {
  const bool with_reason =
      !response && settings().settings.cluster_version >= kStoredReasonsVersion;
  write(key::result(client, request), encode_response(response, with_reason));
}
void Tables::put(Slot slot, const SlotRow& row) { write(key::slot(slot), encode(row)); }
void Tables::put(Slot slot, OutboxKind kind, uint64_t id, const OutboxRow& row) {
  write(key::outbox(slot, kind, id), encode(row));
}
void Tables::put(const SettingsRow& row) { write(key::settings(), encode(row)); }

void Tables::erase_directory(InodeId directory) {
  if (serves_mounts() && times(directory)) erase(key::times(directory));
  erase(key::directory(directory));
  directories_.erase(directory);
}
void Tables::erase_dentry(InodeId directory, std::string_view name) {
  const auto entry = dentry(directory, name);
  CHECK(entry.has_value(), "erasing a name that is not there");
  guard_naming(directory, name, nullptr);
  count_entry(directory, name, *entry, -1);
  erase(key::dentry(directory, name));
  note_name(directory, name, *entry, -1);
}
void Tables::erase_file(FileHandle file) { erase(key::file(file)); }
void Tables::erase_block(BlockId block) { erase(key::block(block)); }
void Tables::erase_referrer(BlockId block, InodeId file) { erase(key::referrer(block, file)); }
void Tables::erase_known(InodeId directory, const Sha256Digest& digest) {
  erase(key::known(directory, digest));
}
void Tables::erase_outbox(Slot slot, OutboxKind kind, uint64_t id) {
  erase(key::outbox(slot, kind, id));
}

uint32_t Tables::erase_range(const std::string& begin, const std::string& end) {
  std::vector<std::string> keys;
  for (auto at = rows_.seek(begin); at.valid() && at.key() < end; at.next()) {
    keys.emplace_back(at.key());
  }
  for (const auto& key : keys) erase(key);
  return static_cast<uint32_t>(keys.size());
}

uint32_t Tables::erase_results(ClientId client, RequestId below, RequestId from) {
  return erase_range(key::result(client, from), key::result(client, below));
}

void Tables::erase_session(ClientId client) {
  const auto last_result = key::result(client, RequestId(UINT64_MAX));
  erase_range(key::session(client), last_result + std::string(1, '\0'));
}

// The counters of other groups are not read for this: none of them is near its end.
bool Tables::has_inodes(Slot slot, uint64_t count) const {
  const auto found = local().slots_.find(slot);
  return found == local().slots_.end() || found->second.next_inode + count <= kCounterEnd;
}

bool Tables::has_blocks(Slot slot, size_t count) const {
  const auto found = local().slots_.find(slot);
  return found == local().slots_.end() || found->second.next_block + count <= kCounterEnd;
}

FileHandle Tables::new_file(InodeId directory, std::string_view name) {
  return {directory, new_inode(slot_of_name(directory, name))};
}

InodeId Tables::new_inode(Slot slot_number) {
  SlotRow row = slot(slot_number);
  CHECK(row.next_inode < kCounterEnd);
  const auto id = compose_id<InodeId>(slot_number, settings_.settings.incarnation, row.next_inode);
  ++row.next_inode;
  if (guard_ != nullptr) guard_->give_out(id.value, Tag::kFile);
  put(slot_number, row);
  return id;
}

uint64_t Tables::blocks_given_out() const {
  uint64_t blocks = 0;
  for (const auto& [number, row] : local().slots_) blocks += row.next_block - 1;
  return blocks;
}

BlockId Tables::new_block(Slot slot_number) {
  SlotRow row = slot(slot_number);
  CHECK(row.next_block < kCounterEnd);
  const auto id = compose_id<BlockId>(slot_number, settings_.settings.incarnation, row.next_block);
  ++row.next_block;
  if (guard_ != nullptr) guard_->give_out(id.value, Tag::kBlock);
  put(slot_number, row);
  return id;
}

// Directories spread over all slots, whatever their parent, so that slots can be moved to other
// groups as load asks. Only counters of the parent's slot take part in the choice.
const placement::Strategy& Tables::strategy() const {
  const ClusterSettings& cluster = settings().settings;
  if (cluster.cluster_version >= kAgingVersion) return placement::strategy_of(cluster.strategy);
  const bool current = cluster.cluster_version >= kTrustedStatusVersion;
  return placement::strategy_of(cluster.strategy, current ? placement::Rules::kMachinesAndRoom
                                                          : placement::Rules::kZonesOnly);
}

Slot Tables::new_directory_slot(Slot parent) {
  SlotRow row = slot(parent);
  Slot chosen;
  do {
    ++row.directories_made;
    chosen = Slot(static_cast<uint16_t>(mix(uint64_t{parent.value} << 36 | row.directories_made)));
  } while (!has_inodes(chosen));
  put(parent, row);
  return chosen;
}

void Tables::write_nodes_since(MapVersion before) {
  for (const auto& [id, node] : map_.nodes()) {
    if (node.changed > before) rows_.put(key::node(id), placement::encode_node(node));
  }
}

void Tables::write(const std::string& key, std::string_view value,
                   const BTree::Replaced& replaced) {
  if (guard_ != nullptr) guard_->write(key, {});
  const auto parsed = must_parse(key);
  if (partitioned()) note_change(key, parsed.tag);
  if (snapshots_.any()) keep_for_snapshots(key, parsed, value);
  rows_.put(key, value, [&](std::string_view old) {
    if (replaced) replaced(old);
    account(parsed, old, Act::kReplaced);
  });
  account(parsed, value, Act::kWritten);
}

void Tables::erase(const std::string& key) {
  if (guard_ != nullptr) guard_->write(key, {});
  const auto parsed = must_parse(key);
  if (partitioned()) note_change(key, parsed.tag);
  if (snapshots_.any()) keep_for_snapshots(key, parsed, std::nullopt);
  const bool erased =
      rows_.erase(key, [&](std::string_view old) { account(parsed, old, Act::kErased); });
  CHECK(erased, "erasing a row that is not there");
}

std::optional<RingKey> Tables::ring_key(uint32_t id) const {
  return read<RingKey>(key::ring_key(id));
}

void Tables::put(const RingKey& row) { write(key::ring_key(row.id), encode(row)); }

void Tables::put(const TrustRow& row) {
  const std::string name = key::trust(row.name);
  if (!row.value.empty()) return write(name, row.value);
  if (rows_.find(name)) erase(name);
}

}  // namespace dogfs::metadata
