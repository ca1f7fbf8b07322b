#include "sim/run/runner/costs/everyday_work.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/env/nursery.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "sim/run/workloads/objects/object_calls.h"

namespace dogfs::sim {
namespace everyday {
namespace {

using WorkDone = Task<Result<void>>;

// The sizes of the base data set. Buckets with folders get one extra folder of kFolderKeys keys.
constexpr uint32_t kFlatKeys = 30;
constexpr uint32_t kFolders = 10;
constexpr uint32_t kKeysPerFolder = 3;
constexpr uint32_t kFolderKeys = 11;
constexpr uint32_t kVersionedKeys = 10;  // keys in the versioned bucket, with two versions each
constexpr uint32_t kQuotaKeys = 10;
constexpr uint32_t kTreeFiles = 20;
constexpr uint32_t kTreeFilesPerFolder = 4;

constexpr uint32_t kFillAtOnce = 100;
constexpr uint32_t kPageEntries = 200;
constexpr uint32_t kWrites = 64;
constexpr uint32_t kWriterCount = 8;
constexpr size_t kPackedBytes = 10'000;
constexpr size_t kPartBytes = 8 << 10;
constexpr uint32_t kUploadParts = 2;
constexpr uint64_t kRangeBytes = 1000;
constexpr uint64_t kQuotaBytes = uint64_t{1} << 40;
constexpr uint64_t kQuotaEntries = 1'000'000;
constexpr uint64_t kTrashSeconds = 86'400;

std::string key(uint32_t number) { return fmt::format("key-{:05}", number); }
std::string in_folder(uint32_t folder, std::string_view name) {
  return fmt::format("folder-{:04}/{}", folder, name);
}
std::string numbered(std::string_view stem, uint32_t number) {
  return fmt::format("{}-{}", stem, number);
}

template <class T>
WorkDone done(Task<Result<T>> call) {
  CO_TRY_VOID(co_await std::move(call));
  co_return Result<void>();
}

Result<void> expect_count(uint64_t found, uint64_t expected) {
  if (found == expected) return {};
  return fail(Code::kCorrupt, "the answer counts {}, not {}", found, expected);
}

WorkDone store(CostContext bench, std::string bucket, std::string name) {
  return done(put_object(bench.client, {.name = {{std::move(bucket)}, std::move(name)}}));
}

WorkDone put_file(CostContext bench, std::string path, size_t size, bool pack) {
  nodes::MemorySource source(std::string(size, 'x'));
  CO_TRY_VOID(co_await bench.client.put(std::move(path), source, {.pack = pack, .size = size}));
  co_return Result<void>();
}

// --- The buckets ---

WorkDone fill_folder_key(CostContext bench, std::string bucket, uint32_t number) {
  if (number < kFolderKeys) return store(bench, std::move(bucket), "eleven/" + key(number));
  number -= kFolderKeys;
  return store(bench, std::move(bucket), in_folder(number / kKeysPerFolder, key(number)));
}
uint32_t keys_in_folders(CostContext bench) {
  return kFolderKeys + kKeysPerFolder * kFolders * bench.scale;
}
uint32_t folders(CostContext bench) { return 1 + kFolders * bench.scale; }

WorkDone fill_older(CostContext bench, uint32_t i) { return fill_folder_key(bench, "older", i); }
WorkDone fill_folders(CostContext bench, uint32_t i) {
  return fill_folder_key(bench, "folders", i);
}
WorkDone fill_flat(CostContext bench, uint32_t i) { return store(bench, "flat", key(i)); }
WorkDone fill_versions(CostContext bench, uint32_t i) {
  return store(bench, "versions", key(i / 2));
}
WorkDone fill_quota(CostContext bench, uint32_t i) { return store(bench, "quota", key(i)); }
WorkDone fill_tree(CostContext bench, uint32_t i) {
  return store(bench, "tree", in_folder(i / kTreeFilesPerFolder, key(i)));
}

WorkDone fill(CostContext bench, metadata::CreateBucket bucket, EverydayOperation::Run run,
              uint32_t keys) {
  CO_TRY_VOID(co_await change_object(bench.client, std::move(bucket)));
  co_return co_await repeat(bench, run, {.times = keys, .at_once = kFillAtOnce});
}

// --- Listings and sums ---

WorkDone page(CostContext bench, metadata::ObjectsQuery query, uint32_t entries) {
  query.range.limit = kPageEntries;
  CO_TRY(listed, co_await bench.client.ask_objects<metadata::KeyListing>(std::move(query)));
  co_return expect_count(listed.objects.size() + listed.prefixes.size(),
                         std::min(entries, kPageEntries));
}
WorkDone list(CostContext bench, std::string path, uint32_t entries) {
  CO_TRY(listed, co_await bench.client.list(std::move(path), "", kPageEntries));
  co_return expect_count(listed.listing.entries.size(), std::min(entries, kPageEntries));
}
WorkDone sum(CostContext bench, std::string path) {
  CO_TRY(found, co_await bench.client.use(std::move(path)));
  co_return expect_count(found.use.use.entries, keys_in_folders(bench) + folders(bench));
}

WorkDone flat_page(CostContext bench, uint32_t) {
  return page(bench, {{"flat"}, {}}, kFlatKeys * bench.scale);
}
WorkDone flat_page_delimiter(CostContext bench, uint32_t) {
  return page(bench, {{"flat"}, {.delimiter = "/"}}, kFlatKeys * bench.scale);
}
WorkDone page_in_folders(CostContext bench, uint32_t) {
  return page(bench, {{"folders"}, {}}, keys_in_folders(bench));
}
WorkDone page_of_folders(CostContext bench, uint32_t) {
  return page(bench, {{"folders"}, {.delimiter = "/"}}, folders(bench));
}
WorkDone page_of_versions(CostContext bench, uint32_t) {
  return page(bench, {.bucket = {"versions"}, .versions = true}, 2 * kVersionedKeys * bench.scale);
}
WorkDone one_folder(CostContext bench, uint32_t) {
  return page(bench, {{"folders"}, {.prefix = "eleven/", .delimiter = "/"}}, kFolderKeys);
}
WorkDone older_page_of_folders(CostContext bench, uint32_t) {
  return page(bench, {{"older"}, {.delimiter = "/"}}, folders(bench));
}
WorkDone older_one_folder(CostContext bench, uint32_t) {
  return page(bench, {{"older"}, {.prefix = "eleven/", .delimiter = "/"}}, kFolderKeys);
}
WorkDone ls(CostContext bench, uint32_t) { return list(bench, "/flat", kFlatKeys * bench.scale); }
WorkDone ls_folder(CostContext bench, uint32_t) {
  return list(bench, "/folders/eleven", kFolderKeys);
}
WorkDone du(CostContext bench, uint32_t) { return sum(bench, "/folders"); }
WorkDone older_du(CostContext bench, uint32_t) { return sum(bench, "/older"); }

// --- Reads of one key ---

WorkDone stat_file(CostContext bench, uint32_t i) {
  return done(bench.client.stat("/flat/" + key(i % kFlatKeys)));
}
WorkDone get_file(CostContext bench, uint32_t i) {
  nodes::MemorySink sink;
  CO_TRY_VOID(co_await bench.client.get("/flat/" + key(i % kFlatKeys), sink, {}));
  co_return Result<void>();
}
WorkDone get_object(CostContext bench, metadata::ObjectName name, metadata::WantedBytes wanted) {
  const metadata::ObjectQuery query{.name = std::move(name), .locate = wanted};
  CO_TRY(found, co_await bench.client.ask_objects<metadata::ObjectFound>(query));
  if (!found.object) co_return fail(Code::kNotFound, "{} was not found", query.name.key);
  if (found.object->length == 0) co_return Result<void>();
  nodes::MemorySink sink;
  CO_TRY(got, co_await bench.client.get(found.object->path, sink,
                                        {.offset = wanted.offset,
                                         .length = wanted.length,
                                         .file = found.object->file,
                                         .location = std::move(found.location)}));
  co_return expect_count(got.bytes, wanted.length);
}
WorkDone versioned_get(CostContext bench, uint32_t i) {
  return get_object(bench, {{"versions"}, key(i % kVersionedKeys)}, {});
}
WorkDone multipart_range(CostContext bench, uint32_t i) {
  return get_object(bench, {{"flat"}, numbered("joined", i)},
                    {.offset = kPartBytes - kRangeBytes / 2, .length = kRangeBytes});
}

// --- Writes ---

WorkDone put(CostContext bench, uint32_t i) {
  return put_file(bench, numbered("/flat/put", i), 0, false);
}
std::string put_in_folder_path(uint32_t folder, std::string_view stem, uint32_t i) {
  return "/folders/" + in_folder(folder % kFolders, numbered(stem, i));
}
WorkDone put_in_folder(CostContext bench, uint32_t i) {
  return put_file(bench, put_in_folder_path(i, "put", i), 0, false);
}
WorkDone older_put(CostContext bench, uint32_t i) {
  return store(bench, "older", in_folder(i % kFolders, numbered("put", i)));
}
WorkDone put_with_blocks(CostContext bench, uint32_t i) {
  return put_file(bench, numbered("/flat/blocks", i), kPackedBytes, false);
}
WorkDone packed_put(CostContext bench, uint32_t i) {
  return put_file(bench, numbered("/flat/packed", i), kPackedBytes, true);
}
WorkDone versioned_put(CostContext bench, uint32_t i) {
  return store(bench, "versions", key(i % kVersionedKeys));
}
WorkDone quota_put(CostContext bench, uint32_t i) {
  const metadata::ObjectWrite write{.name = {{"quota"}, numbered("put", i)}};
  return done(put_object(bench.client, write, std::string(100, 'x')));
}

WorkDone multipart_upload(CostContext bench, uint32_t i) {
  const metadata::ObjectName name{{"flat"}, numbered("joined", i)};
  CO_TRY(begun, co_await change_object(bench.client, metadata::BeginMultipart{name, {}, i}));
  metadata::CompleteMultipart completion{.to = {.name = name, .upload = begun.version},
                                         .length = kUploadParts * kPartBytes};
  for (uint32_t part = 1; part <= kUploadParts; ++part) {
    const metadata::ObjectWrite write{.name = name, .upload = begun.version, .part = part};
    CO_TRY_VOID(co_await put_object(bench.client, write, std::string(kPartBytes, 'x')));
  }
  const metadata::PartsQuery query{.name = name, .upload = begun.version, .limit = kUploadParts};
  CO_TRY(listed, co_await bench.client.ask_objects<metadata::PartListing>(query));
  for (const metadata::UploadedPart& part : listed.parts)
    completion.parts.push_back({part.number, part.file});
  co_return co_await done(change_object(bench.client, std::move(completion)));
}

WorkDone rename_in_folder(CostContext bench, uint32_t i) {
  return done(bench.client.rename(
      metadata::Rename{put_in_folder_path(i, "put", i), put_in_folder_path(i, "renamed", i)}));
}
WorkDone rename_between_folders(CostContext bench, uint32_t i) {
  return done(bench.client.rename(metadata::Rename{put_in_folder_path(i, "renamed", i),
                                                   put_in_folder_path(i + 1, "moved", i)}));
}

WorkDone erase(CostContext bench, std::string name) {
  return done(
      change_object(bench.client, metadata::DeleteObject{.name = {{"flat"}, std::move(name)}}));
}
WorkDone delete_key(CostContext bench, uint32_t i) { return erase(bench, numbered("put", i)); }
WorkDone put_beside_trash(CostContext bench, uint32_t i) {
  if (i == 0) CO_TRY_VOID(co_await bench.client.set_trash(kTrashSeconds));
  co_return co_await put(bench, i);
}
WorkDone remove_tree(CostContext bench, uint32_t) {
  return done(bench.client.remove("/tree", true, true));
}
WorkDone create_bucket(CostContext bench, uint32_t i) {
  return done(change_object(bench.client, metadata::CreateBucket{numbered("new", i), {}}));
}

// --- Tree snapshots. The cluster is idle, so they get the numbers from 1 on. ---

WorkDone create_snapshot(CostContext bench, uint32_t i) {
  return done(nodes::create_tree_snapshot(bench.client, {"/", numbered("snapshot", i)}));
}

template <EverydayOperation::Run kRead>
WorkDone at_snapshot(CostContext bench, uint32_t i) {
  const auto past = bench.client.at_snapshot(1);
  co_return co_await kRead({bench.env, *past, bench.scale}, i);
}

WorkDone overwrite(CostContext bench, uint32_t i) {
  return put_file(bench, "/flat/" + key(i), 0, false);
}

WorkDone delete_snapshot(CostContext bench, uint32_t i) {
  return done(nodes::delete_tree_snapshot(bench.client, i + 1));
}

// Writes of packed small files come last: their delayed background work would distort other counts.
constexpr EverydayOperation kOperations[] = {
    {"flat-page", flat_page},
    {"flat-page-delimiter", flat_page_delimiter},
    {"page-in-folders", page_in_folders},
    {"page-of-folders", page_of_folders},
    {"page-of-versions", page_of_versions},
    {"ls", ls},
    {"du", du},
    {"one-folder", one_folder},
    {"ls-folder", ls_folder},
    {"older-page-of-folders", older_page_of_folders},
    {"older-one-folder", older_one_folder},
    {"older-du", older_du},
    {"stat", stat_file, kWrites},
    {"get", get_file, kWrites},
    {"versioned-get", versioned_get, kWrites},
    {"snapshot-create", create_snapshot, 2},
    {"snapshot-put", overwrite},
    {"snapshot-flat-page", at_snapshot<flat_page>, 2},
    {"snapshot-folders", at_snapshot<page_of_folders>, 2},
    {"snapshot-one-folder", at_snapshot<one_folder>},
    {"snapshot-get", at_snapshot<get_file>},
    {"snapshot-delete", delete_snapshot, 2},
    {"put", put, kWrites},
    {"put-in-folder", put_in_folder, kWrites},
    {"older-put", older_put, kWrites},
    {"put-with-blocks", put_with_blocks},
    {"versioned-put", versioned_put, kWrites, kWriterCount},
    {"quota-put", quota_put, kWrites, kWriterCount},
    {"multipart-upload", multipart_upload},
    {"multipart-range", multipart_range},
    {"rename", rename_in_folder, kWrites},
    {"rename-between-folders", rename_between_folders},
    {"delete", delete_key, kWrites, kWriterCount},
    {.name = "remove-tree", .run = remove_tree, .times = 1, .removes_files = kTreeFiles},
    {"create-bucket", create_bucket},
    {"delete-to-trash", delete_key, kWrites, kWriterCount, put_beside_trash},
    {"packed-put", packed_put, kWrites, kWriterCount},
};

Task<> repeat_in_turn(CostContext bench, EverydayOperation::Run run, Repetition& left,
                      Result<void>& outcome) {
  while (outcome && left.times > 0) {
    --left.times;
    if (auto ran = co_await run(bench, left.first++); !ran) outcome = std::move(ran);
  }
}

}  // namespace
}  // namespace everyday

std::span<const EverydayOperation> everyday_operations() { return everyday::kOperations; }

Task<Result<void>> fill_before_split(CostContext bench) {
  return everyday::fill(bench, {"older", {}}, everyday::fill_older,
                        everyday::keys_in_folders(bench));
}

Task<Result<void>> fill_after_split(CostContext bench) {
  namespace e = everyday;
  const uint32_t scale = bench.scale;
  CO_TRY_VOID(co_await e::fill(bench, {"flat", {}}, e::fill_flat, e::kFlatKeys * scale));
  CO_TRY_VOID(co_await e::fill(bench, {"folders", {}}, e::fill_folders, e::keys_in_folders(bench)));
  CO_TRY_VOID(co_await e::fill(bench, versioned_bucket("versions"), e::fill_versions,
                               2 * e::kVersionedKeys * scale));
  CO_TRY_VOID(co_await e::fill(bench, {"tree", {}}, e::fill_tree, e::kTreeFiles * scale));
  CO_TRY_VOID(co_await e::fill(bench, {"quota", {}}, e::fill_quota, e::kQuotaKeys * scale));
  CO_TRY_VOID(co_await bench.client.set_quota("/quota", {e::kQuotaBytes, e::kQuotaEntries}));
  co_return Result<void>();
}

Task<Result<void>> repeat(CostContext bench, EverydayOperation::Run run, Repetition numbers) {
  Result<void> outcome;
  co_await nursery(bench.env, [&](Nursery& workers) {
    for (uint32_t i = 0; i < numbers.at_once; ++i)
      workers.spawn(everyday::repeat_in_turn(bench, run, numbers, outcome));
    return workers.join();
  });
  co_return outcome;
}

}  // namespace dogfs::sim
