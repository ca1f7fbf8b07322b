#include "nodes/backup/store/repository.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "core/base/coding.h"
#include "core/base/mutation.h"
#include "core/env/compute.h"
#include "core/env/event.h"
#include "core/env/perform_all.h"

namespace dogfs::backup {
namespace {

constexpr std::string_view kFormatWords = "dogfs backup format ";
constexpr size_t kRandomDigits = 32;
constexpr size_t kStoreReadsAtOnce = 8;
// Small blobs are read with their neighbours, which a walk of the tree will need next.
constexpr uint64_t kWindowBytes = 256 * limits::kKiB;
constexpr size_t kWindowsMax = 96;
constexpr size_t kIndexObjectBytes = 4 * limits::kMiB;

uint64_t leading_number(std::string_view text) {
  uint64_t number = 0;
  std::from_chars(text.begin(), text.end(), number);
  return number;
}

// With the four bytes that hold it.
uint64_t table_size_in(std::string_view end) {
  return uint64_t{Decoder(end.substr(end.size() - std::min<size_t>(end.size(), 4))).u32()} + 4;
}

Task<Result<void>> read_manifest(Repository& repository, std::string name, Manifest& into) {
  const auto bytes = co_await repository.get_document(name);
  if (!bytes && !is_damage(bytes.error())) co_return fail(bytes.error());
  // A prune deletes the data of every backup that is left out here, so the listing must agree.
  if (!bytes && bytes.error().is(Code::kNotFound)) {
    CO_TRY(listed, co_await repository.list(name.substr(0, name.find('/'))));
    if (!std::ranges::binary_search(listed, name, {}, &StoredObject::name))
      co_return Result<void>();
  }
  if (bytes) into = decode_manifest(bytes->text()).value_or(Manifest());
  into.number = leading_number(name.substr(name.find('/') + 1));
  into.object = std::move(name);
  co_return Result<void>();
}

Task<> try_unless_failed(Task<Result<void>> work, Result<void>& outcome) {
  if (!outcome) co_return;
  if (auto done = co_await std::move(work); outcome) outcome = std::move(done);
}

}  // namespace

Task<Result<void>> try_each(Env& env, size_t at_once, size_t count,
                            std::function<Task<Result<void>>(size_t)> work) {
  if (count == 1) co_return co_await work(0);
  Result<void> outcome;
  co_await perform_all(env, at_once, count,
                       [&](size_t index) { return try_unless_failed(work(index), outcome); });
  co_return outcome;
}

struct Repository::Window {
  explicit Window(Env& env) : arrived(env) {}
  std::pair<uint32_t, uint64_t> place;
  Event arrived;
  Result<Buffer> bytes = std::unexpected(Error{Code::kUnavailable, "the read was cancelled"});
};

Repository::Repository(Env& env, Store& store, RepositoryOptions options)
    : env_(env), store_(store), options_(std::move(options)), sealer_(options_.key) {}

// A manifest that opens proves the key, so a damaged `format` locks nobody out.
Task<Result<void>> Repository::open() {
  const auto format = co_await store_.get("format", {});
  if (!format && !is_damage(format.error())) co_return fail(format.error());
  const std::string_view text = format ? format->text() : "";
  const std::string head = fmt::format("{}{}\nkey {}\nstore ", kFormatWords, kBackupFormat,
                                       key_fingerprint(options_.key));
  if (text.starts_with(head) && text.size() == head.size() + kRandomDigits + 1 &&
      crypto::from_hex(text.substr(head.size(), kRandomDigits))) {
    id_ = text.substr(head.size(), kRandomDigits);
    co_return Result<void>();
  }
  const uint64_t version =
      text.starts_with(kFormatWords) ? leading_number(text.substr(kFormatWords.size())) : 0;
  if (version > kBackupFormat)
    co_return fail(Code::kUnsupported,
                   "the store has backup format {}, and this build reads {}; use a newer dogfs",
                   version, kBackupFormat);
  CO_TRY(found, co_await manifests());
  if (!found.intact.empty()) co_return Result<void>();
  if (!format && found.damaged.empty())
    co_return fail(Code::kNotFound, "the store has no backups; check its address");
  if (version == 0 && found.damaged.empty())
    co_return fail(Code::kExists,
                   "the store has an object named format that is not of a backup; "
                   "choose an empty place");
  co_return fail(Code::kDenied,
                 "the backup key {} is not the key of this store; give the key file of its first "
                 "backup",
                 key_fingerprint(options_.key));
}

Task<Result<void>> Repository::create() {
  if (id_.empty())
    if (auto opened = co_await open(); !opened && !opened.error().is(Code::kNotFound))
      co_return opened;
  if (!id_.empty()) co_return Result<void>();
  id_ = new_name();
  co_return co_await store_.put(
      "format", Buffer::take(fmt::format("{}{}\nkey {}\nstore {}\n", kFormatWords, kBackupFormat,
                                         key_fingerprint(options_.key), id_)));
}

std::string Repository::new_name() {
  return crypto::to_hex(crypto::view(env_.secret_key())).substr(0, kRandomDigits);
}

Task<Result<std::vector<StoredObject>>> Repository::list(std::string folder) {
  CO_TRY(objects, co_await store_.list(folder));
  std::erase_if(objects, [&](const StoredObject& object) {
    const std::string_view name = std::string_view(object.name).substr(folder.size() + 1);
    return name.size() < kRandomDigits ||
           name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != name.npos ||
           !crypto::from_hex(name.substr(name.size() - kRandomDigits));
  });
  std::ranges::sort(objects, {}, &StoredObject::name);
  co_return objects;
}

Task<Result<void>> Repository::put_document(std::string name, std::string plain) {
  co_return co_await store_.put(name, sealer_.seal_document(name, plain));
}

Task<Result<Buffer>> Repository::get_document(std::string name) {
  for (int reads = 0; reads < kReadsBeforeDamage; ++reads) {
    CO_TRY(sealed, co_await store_.get(name, {}));
    if (auto plain = sealer_.open_document(name, sealed.text())) co_return *std::move(plain);
  }
  co_return fail(Code::kCorrupt, "the object {} is damaged", name);
}

Task<Result<Manifests>> Repository::manifests(std::string folder) {
  CO_TRY(objects, co_await list(std::move(folder)));
  std::vector<Manifest> all(objects.size());
  const auto read_one = [&](size_t i) { return read_manifest(*this, objects[i].name, all[i]); };
  CO_TRY_VOID(co_await try_each(env_, kStoreReadsAtOnce, all.size(), read_one));
  Manifests out;
  for (Manifest& manifest : all) {
    if (manifest.object.empty()) continue;
    out.last_number = std::max(out.last_number, manifest.number);
    (manifest.path.empty() ? out.damaged : out.intact).push_back(std::move(manifest));
  }
  co_return out;
}

Pack* Repository::find_pack(std::string_view name, size_t* number) {
  const auto found = std::ranges::lower_bound(index_.packs(), name, {}, &Pack::name);
  if (found == index_.packs().end() || found->name != name) return nullptr;
  if (number != nullptr) *number = static_cast<size_t>(found - index_.packs().begin());
  return &*found;
}

// A list of doomed packs goes after its packs, so it is read before they are listed.
Task<Result<void>> Repository::list_packs() {
  CO_TRY(lists, co_await list("doomed"));
  doomed_lists_ = lists;
  std::string doomed;
  for (const StoredObject& object : lists) {
    const auto names = co_await get_document(object.name);
    if (!names && !is_damage(names.error())) co_return fail(names.error());
    if (names) doomed += names->text();
  }
  CO_TRY(packs, co_await list("packs"));
  for (StoredObject& pack : packs) index_.packs().push_back({std::move(pack.name), pack.bytes});
  // Mutant M4702: a backup relies on packs that a paused prune is about to delete.
  for (Decoder in(doomed); in.ok() && !in.at_end() && !MUTANT("M4702");)
    if (Pack* pack = find_pack(in.text())) pack->doomed = true;
  co_return Result<void>();
}

Task<Result<void>> Repository::load_caches() {
  CO_TRY(caches, co_await list("index"));
  for (const StoredObject& object : caches) {
    const auto tables = co_await get_document(object.name);
    if (!tables && !is_damage(tables.error())) co_return fail(tables.error());
    for (Decoder in(tables ? tables->text() : ""); in.ok() && !in.at_end();) {
      size_t number = 0;
      Pack* pack = find_pack(in.text(), &number);
      const std::string_view table = in.text();
      if (pack != nullptr && !pack->doomed && !std::exchange(pack->cached, true))
        index_.add_table(number, table);
    }
  }
  co_return Result<void>();
}

std::optional<Buffer> Repository::table_in(const Pack& pack, std::string_view end) {
  const uint64_t size = table_size_in(end);
  if (size > end.size()) return std::nullopt;
  return sealer_.open_document(pack.name, end.substr(end.size() - size, size - 4));
}

Task<Result<void>> Repository::load_table(size_t number) {
  Pack& pack = index_.packs()[number];
  const auto read_end = [&](uint64_t bytes) {
    bytes = std::min({bytes, pack.bytes, kObjectBytesMax});
    return store_.get(pack.name, {pack.bytes - bytes, bytes});
  };
  std::optional<Buffer> table;
  for (int reads = 0; !table && reads < kReadsBeforeDamage; ++reads) {
    auto end = co_await read_end(4 * limits::kKiB);
    if (end && table_size_in(end->text()) > end->size())
      end = co_await read_end(table_size_in(end->text()));
    if (!end && !is_damage(end.error())) co_return fail(end.error());
    if (end) table = table_in(pack, end->text());
  }
  pack.damaged = !table;
  if (table) index_.add_table(number, table->text());
  co_return Result<void>();
}

// Doomed packs come last, so that the index prefers other copies of their blobs.
Task<Result<void>> Repository::load_index(Doomed doomed) {
  index_ = {};
  windows_.clear();
  CO_TRY_VOID(co_await list_packs());
  CO_TRY_VOID(co_await load_caches());
  for (const bool of_doomed : {false, true}) {
    if (of_doomed && doomed == Doomed::kIgnored) break;
    std::vector<size_t> packs;
    for (size_t i = 0; i < index_.packs().size(); ++i)
      if (!index_.packs()[i].cached && index_.packs()[i].doomed == of_doomed) packs.push_back(i);
    const auto load = [&](size_t i) { return load_table(packs[i]); };
    CO_TRY_VOID(co_await try_each(env_, kStoreReadsAtOnce, packs.size(), load));
  }
  co_return Result<void>();
}

Task<Result<void>> Repository::cache_index(size_t packs_min) {
  const auto lacks = [](const Pack& pack) {
    return !pack.cached && !pack.doomed && pack.end > pack.first;
  };
  auto left = static_cast<size_t>(std::ranges::count_if(index_.packs(), lacks));
  if (left < packs_min) co_return Result<void>();
  Encoder tables;
  for (Pack& pack : index_.packs()) {
    if (!lacks(pack)) continue;
    pack.cached = true;
    tables.text(pack.name).text(index_.table_of(pack));
    if (--left == 0 || tables.size() >= kIndexObjectBytes)
      CO_TRY_VOID(co_await put_document("index/" + new_name(), std::exchange(tables, {}).take()));
  }
  co_return Result<void>();
}

Task<Result<Buffer>> Repository::read_range(uint32_t pack, ObjectRange range) {
  const std::string name = index_.packs()[pack].name;
  auto bytes = co_await store_.get(name, range);
  if (bytes) bytes_read_ += bytes->size();
  if (bytes || !bytes.error().is(Code::kNotFound)) co_return bytes;
  co_return fail(Code::kCorrupt, "the object {} is missing; if a prune has run, try again", name);
}

Task<Result<Buffer>> Repository::read_window(uint32_t pack, uint64_t offset) {
  const auto known = std::ranges::find(windows_, std::pair(pack, offset), &Window::place);
  if (known != windows_.end()) {
    windows_.splice(windows_.begin(), windows_, known);
    const std::shared_ptr<Window> window = windows_.front();
    if (!window->arrived.is_set()) co_await window->arrived.wait();
    if (window->bytes) co_return window->bytes;
  }
  const auto window = std::make_shared<Window>(env_);
  window->place = {pack, offset};
  windows_.push_front(window);
  if (windows_.size() > kWindowsMax) windows_.pop_back();
  const SetAtEnd arrival(window->arrived);
  window->bytes = co_await read_range(pack, {offset, kWindowBytes});
  co_return window->bytes;
}

Task<Result<Buffer>> Repository::read_sealed(PackedBlob blob) {
  if (blob.length > kSmallBlobBytes)
    co_return co_await read_range(blob.pack, {blob.offset, blob.length});
  std::vector<Buffer> parts;
  const uint64_t end = uint64_t{blob.offset} + blob.length;
  for (uint64_t at = blob.offset / kWindowBytes * kWindowBytes; at < end; at += kWindowBytes) {
    CO_TRY(window, co_await read_window(blob.pack, at));
    const uint64_t to = std::min(window.size(), end - at);
    const uint64_t from = std::min(to, std::max<uint64_t>(at, blob.offset) - at);
    parts.push_back(window.slice(from, to - from));
  }
  co_return Buffer::join(parts);
}

Task<Result<Buffer>> Repository::read(BlobId id) {
  const auto number = index_.find(id);
  if (!number)
    co_return fail(Code::kCorrupt, "an object of packs/ that holds it is missing or damaged");
  const PackedBlob blob = index_[*number];
  CO_TRY(sealed, co_await read_sealed(blob));
  std::optional<Buffer> plain;
  if (sealed.size() <= kSmallBlobBytes)
    plain = sealer_.open(id, sealed.text());
  else
    plain = co_await offload(env_, sealed.size(), [key = options_.key, id, sealed] {
      return Sealer(key).open(id, sealed.text());
    });
  if (plain) co_return *std::move(plain);
  co_return fail(Code::kCorrupt, "the object {} is damaged", index_.packs()[blob.pack].name);
}

}  // namespace dogfs::backup
