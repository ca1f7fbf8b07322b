#include "tools/bench/groups/cost_rows.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <fstream>
#include <functional>
#include <utility>

#include "core/base/limits.h"
#include "core/env/env.h"
#include "nodes/client/client.h"
#include "tools/bench/gateway/s3_stores.h"
#include "tools/bench/groups/group_work.h"
#include "tools/bench/groups/grouped_cluster.h"
#include "tools/bench/timed_command.h"
#include "tools/dogfs/cli/companion.h"

namespace dogfs::tool::cost_work {
namespace {

using group_work::FolderTree;

constexpr uint32_t kWritersAtOnce = 8;
constexpr uint64_t kFolders = 200;
constexpr uint64_t kKeysOfFolder = 11;
constexpr uint64_t kKeysInFoldersPage = 300;
constexpr uint64_t kKeysInTurn = 64;  // the keys or folders that a cycling workload uses
constexpr uint64_t kRangedObjects = 8;
constexpr uint64_t kFirstPartBytes = 5 * limits::kMiB;  // the least that S3 allows
constexpr uint64_t kLastPartBytes = 64 * limits::kKiB;
constexpr uint64_t kBytesOfRange = 4 * limits::kKiB;
constexpr size_t kSmallObjectBytes = 100;
constexpr size_t kFirstFileBytes = 10'000;
constexpr Duration kCountersLag = 600ms;  // groups report their counts four times a second
constexpr Duration kAskCountersEvery = 100ms;
constexpr Duration kRemovalLimit = 300s;

// The workload sizes, which scale with CostFixture::files.
uint64_t flat_keys(const CostFixture& scene) { return uint64_t{25} * scene.files; }
uint64_t removed_files(const CostFixture& scene) { return uint64_t{10} * scene.files; }
uint64_t deleted_keys(const CostFixture& scene) { return std::min(scene.files, 1000U); }
uint64_t uploads_of_round(const CostFixture& scene) { return scene.files / 125 + 1; }
uint64_t buckets_of_round(const CostFixture& scene) { return scene.files / 40 + 1; }

Result<void> needs_nothing(CostFixture&) { return {}; }

// --- Requests to the gateway ---

using NumberedRequest = std::function<Result<void>(S3Connection&, uint64_t number)>;

Result<void> demand(S3Connection& connection, const nodes::S3Request& request) {
  TRY_VOID(require_success_status(connection.ask(request), request.path));
  return {};
}

Result<uint64_t> count_out(CostFixture& scene, uint64_t count, const NumberedRequest& request) {
  S3Connection connection(scene.stores.gateway());
  for (uint64_t number = 0; number < count; ++number) TRY_VOID(request(connection, number));
  return count;
}

// Repeats the request for the duration of a round. Each request gets a unique number.
Result<uint64_t> repeat(CostFixture& scene, uint32_t threads, const NumberedRequest& request) {
  const auto end = std::chrono::steady_clock::now() + std::chrono::duration<double>(scene.seconds);
  std::atomic<uint64_t> next = 0;
  const auto work = [&](S3Connection& connection, uint32_t) -> Result<void> {
    do {
      TRY_VOID(request(connection, next++));
    } while (std::chrono::steady_clock::now() < end);
    return {};
  };
  TRY_VOID(scene.stores.in_threads(scene.stores.gateway(), threads, work));
  return next.load();
}

// Creates and fills the bucket, unless an earlier round has done so.
Result<void> ensure_bucket(CostFixture& scene, const std::string& bucket,
                           const std::function<Result<void>()>& fill = {}) {
  if (scene.buckets.contains(bucket)) return {};
  S3Connection connection(scene.stores.gateway());
  TRY_VOID(demand(connection, {.method = "PUT", .path = bucket}));
  if (fill) TRY_VOID(fill());
  scene.buckets.insert(bucket);
  return {};
}

std::string bucket_of_round(const CostFixture& scene) {
  return fmt::format("/round-{}", scene.round);
}

Result<void> put_small(S3Connection& connection, const std::string& path) {
  return demand(
      connection,
      {.method = "PUT", .path = path, .body = Buffer::take(std::string(kSmallObjectBytes, 'x'))});
}

// --- Listings and sums ---

Result<void> ensure_flat_bucket(CostFixture& scene) {
  return ensure_bucket(scene, "/flat", [&] {
    return group_work::for_each_number(scene.cluster, flat_keys(scene), group_work::put_object);
  });
}

Result<void> ensure_folders(CostFixture& scene) {
  const FolderTree tree{"/folders", kFolders, kFolders * kKeysOfFolder};
  return ensure_bucket(scene, tree.bucket, [&] { return group_work::fill(scene.cluster, tree); });
}

Result<void> list_page(S3Connection& connection, nodes::S3Request request, uint64_t entries) {
  request.query.emplace_back("list-type", "2");
  TRY(answer, require_success_status(connection.ask(request), request.path));
  const uint64_t listed =
      count_elements(answer.body, "<Contents>") + count_elements(answer.body, "<CommonPrefixes>");
  if (listed == entries) return {};
  return fail(Code::kCorrupt, "a page of {} has {} entries, not {}", request.path, listed, entries);
}

Result<uint64_t> repeat_page(CostFixture& scene, const nodes::S3Request& request,
                             uint64_t entries) {
  return repeat(scene, 1, [&](S3Connection& connection, uint64_t) {
    return list_page(connection, request, entries);
  });
}

template <bool kDelimited>
Result<uint64_t> list_flat(CostFixture& scene) {
  nodes::S3Request request{.path = "/flat"};
  if (kDelimited) request.query.emplace_back("delimiter", "/");
  return repeat_page(scene, request, std::min<uint64_t>(flat_keys(scene), limits::kListPageMax));
}

Result<uint64_t> list_keys_in_folders(CostFixture& scene) {
  return repeat_page(
      scene, {.path = "/folders", .query = {{"max-keys", std::to_string(kKeysInFoldersPage)}}},
      kKeysInFoldersPage);
}

Result<uint64_t> list_folders(CostFixture& scene) {
  return repeat_page(scene, {.path = "/folders", .query = {{"delimiter", "/"}}}, kFolders);
}

Result<uint64_t> list_one_folder(CostFixture& scene) {
  return repeat(scene, 1, [](S3Connection& connection, uint64_t number) {
    const std::string prefix = FolderTree::folder(number % kKeysInTurn) + "/";
    return list_page(connection,
                     {.path = "/folders", .query = {{"delimiter", "/"}, {"prefix", prefix}}},
                     kKeysOfFolder);
  });
}

Task<Result<uint64_t>> sum_folders(nodes::Client& client, uint32_t, uint64_t) {
  CO_TRY(sum, co_await client.use("/folders"));
  if (sum.use.use.entries == kFolders * (kKeysOfFolder + 1)) co_return uint64_t{0};
  co_return fail(Code::kCorrupt, "du of /folders counts {} entries", sum.use.use.entries);
}

Result<uint64_t> repeat_du(CostFixture& scene) {
  TRY(timed, scene.cluster.run({.seconds = scene.seconds}, sum_folders));
  return timed.operations();
}

// --- Multipart uploads ---

Result<void> upload_in_parts(S3Connection& connection, const std::string& path) {
  TRY(begun,
      require_success_status(
          connection.ask({.method = "POST", .path = path, .query = {{"uploads", ""}}}), path));
  const std::string id = text_after_tag(begun.body, "<UploadId>");
  std::string xml = "<CompleteMultipartUpload>";
  for (const int part : {1, 2}) {
    const nodes::S3Request put{
        .method = "PUT",
        .path = path,
        .query = {{"partNumber", std::to_string(part)}, {"uploadId", id}},
        .body = Buffer::take(std::string(part == 1 ? kFirstPartBytes : kLastPartBytes, 'x'))};
    TRY(stored, require_success_status(connection.ask(put), path));
    xml += fmt::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>", part,
                       stored.headers.get("etag"));
  }
  const nodes::S3Request complete{.method = "POST",
                                  .path = path,
                                  .query = {{"uploadId", id}},
                                  .body = Buffer::take(xml + "</CompleteMultipartUpload>")};
  TRY(completed, require_success_status(connection.ask(complete), path));
  if (!completed.body.contains("<Error>")) return {};  // S3 may fail after a status of 200
  return fail(Code::kUnavailable, "the upload of {} was not completed: {}", path,
              text_after_tag(completed.body, "<Message>"));
}

Result<void> ensure_uploads(CostFixture& scene) { return ensure_bucket(scene, "/uploads"); }

Result<uint64_t> upload_objects(CostFixture& scene) {
  return count_out(scene, uploads_of_round(scene), [&](S3Connection& connection, uint64_t number) {
    return upload_in_parts(connection, fmt::format("/uploads/{}-{}", scene.round, number));
  });
}

Result<void> ensure_ranged_bucket(CostFixture& scene) {
  return ensure_bucket(scene, "/ranged", [&]() -> Result<void> {
    TRY_VOID(count_out(scene, kRangedObjects, [](S3Connection& connection, uint64_t number) {
      return upload_in_parts(connection, fmt::format("/ranged/{}", number));
    }));
    return {};
  });
}

Result<uint64_t> get_ranges(CostFixture& scene) {
  // A large prime, so that consecutive reads are not adjacent.
  constexpr uint64_t kStride = 1'000'003;
  const std::string expected(kBytesOfRange, 'x');
  return repeat(scene, 1, [&](S3Connection& connection, uint64_t number) -> Result<void> {
    const uint64_t offset = (number * kStride + scene.round) % kFirstPartBytes;
    nodes::S3Request get{.path = fmt::format("/ranged/{}", number % kRangedObjects)};
    get.headers.add("range", fmt::format("bytes={}-{}", offset, offset + kBytesOfRange - 1));
    TRY_VOID(require_success_status(connection.ask(get, expected), get.path));
    return {};
  });
}

// --- Versions and quotas ---

std::string versioned_key(uint64_t number) {
  return fmt::format("/versioned/key-{}", number % kKeysInTurn);
}

Result<void> put_version(S3Connection& connection, uint64_t number) {
  return put_small(connection, versioned_key(number));
}

Result<void> ensure_versioned_bucket(CostFixture& scene) {
  return ensure_bucket(scene, "/versioned", [&]() -> Result<void> {
    std::string xml = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
    S3Connection connection(scene.stores.gateway());
    TRY_VOID(demand(connection, {.method = "PUT",
                                 .path = "/versioned",
                                 .query = {{"versioning", ""}},
                                 .body = Buffer::take(std::move(xml))}));
    TRY_VOID(count_out(scene, 2 * kKeysInTurn, put_version));
    return {};
  });
}

Result<uint64_t> put_versions(CostFixture& scene) {
  return repeat(scene, kWritersAtOnce, put_version);
}

Result<uint64_t> get_versions(CostFixture& scene) {
  return repeat(scene, 1, [](S3Connection& connection, uint64_t number) {
    return demand(connection, {.path = versioned_key(number)});
  });
}

Task<Result<void>> limit_bucket(Env&, nodes::Client& client) {
  const metadata::Quota quota{.bytes = uint64_t{1} << 40, .entries = {}};
  CO_TRY_VOID(co_await client.set_quota("/limited", quota));
  co_return Result<void>();
}

Result<void> ensure_quota_bucket(CostFixture& scene) {
  return ensure_bucket(scene, "/limited", [&] { return scene.cluster.with_client(limit_bucket); });
}

Result<uint64_t> put_under_quota(CostFixture& scene) {
  return repeat(scene, kWritersAtOnce, [&](S3Connection& connection, uint64_t number) {
    return put_small(connection, fmt::format("/limited/key-{}-{}", scene.round, number));
  });
}

// --- Deletions ---

std::vector<std::string> keys_to_delete(const CostFixture& scene) {
  std::vector<std::string> keys(deleted_keys(scene));
  for (size_t i = 0; i < keys.size(); ++i) keys[i] = fmt::format("key-{}-{}", scene.round, i);
  return keys;
}

Result<void> store_keys_to_delete(CostFixture& scene) {
  TRY_VOID(ensure_bucket(scene, "/deleted"));
  const std::vector<std::string> keys = keys_to_delete(scene);
  return group_work::for_each_number(
      scene.cluster, keys.size(), [&](nodes::Client& client, uint64_t number) {
        return group_work::create(client, "/deleted/" + keys[number]);
      });
}

Task<Result<void>> turn_trash_on(Env&, nodes::Client& client) {
  CO_TRY_VOID(co_await client.set_trash(std::chrono::days(1) / 1s));
  co_return Result<void>();
}

Result<void> store_keys_for_trash(CostFixture& scene) {
  TRY_VOID(scene.cluster.with_client(turn_trash_on));
  return store_keys_to_delete(scene);
}

Result<uint64_t> delete_stored_keys(CostFixture& scene) {
  S3Connection connection(scene.stores.gateway());
  TRY_VOID(delete_objects(connection, "/deleted", keys_to_delete(scene)));
  return deleted_keys(scene);
}

Task<Result<void>> note_files_to_remain(Env& env, nodes::Client& client, CostFixture& scene) {
  co_await env.sleep(kCountersLag);
  for (uint64_t files = UINT64_MAX;; co_await env.sleep(kCountersLag)) {
    CO_TRY(status, co_await client.cluster_status());
    if (std::exchange(files, status.counters.files) != status.counters.files) continue;
    if (files < removed_files(scene))
      co_return fail(Code::kCorrupt, "the cluster counts only {} files", files);
    scene.files_to_remain = files - removed_files(scene);
    co_return Result<void>();
  }
}

Result<void> store_tree_to_remove(CostFixture& scene) {
  const FolderTree tree{bucket_of_round(scene), removed_files(scene) / 100, removed_files(scene)};
  TRY_VOID(
      ensure_bucket(scene, tree.bucket, [&] { return group_work::fill(scene.cluster, tree); }));
  return scene.cluster.with_client(
      [&](Env& env, nodes::Client& client) { return note_files_to_remain(env, client, scene); });
}

// Removes the tree, and waits until the cluster's file count shows that all its files are deleted.
Task<Result<void>> remove_until_gone(Env& env, nodes::Client& client, CostFixture& scene) {
  CO_TRY_VOID(co_await client.remove(bucket_of_round(scene), true));
  for (const Instant end = env.now() + kRemovalLimit; env.now() < end;) {
    co_await env.sleep(kAskCountersEvery);
    CO_TRY(status, co_await client.cluster_status());
    if (status.counters.files <= scene.files_to_remain) co_return Result<void>();
  }
  co_return fail(Code::kDeadline, "the removed tree is not gone after {} s", kRemovalLimit / 1s);
}

Result<uint64_t> remove_tree(CostFixture& scene) {
  TRY_VOID(scene.cluster.with_client(
      [&](Env& env, nodes::Client& client) { return remove_until_gone(env, client, scene); }));
  return removed_files(scene);
}

// --- Whole trees, and buckets ---

struct LocalTree {
  std::string_view name;
  bool in_folders = false;  // ten files in a folder, and ten such folders in another
  size_t file_bytes = 0;
};
constexpr LocalTree kFirstTree{"first", true, kFirstFileBytes};
constexpr LocalTree kFlatTree{"flat", false, 0};
constexpr LocalTree kNestedTree{"nested", true, 0};

template <const LocalTree& kTree>
Result<void> ensure_tree(CostFixture& scene) {
  const std::filesystem::path top = scene.directory / kTree.name;
  std::error_code error;
  const bool made = std::filesystem::exists(top, error);
  for (uint32_t i = 0; !made && i < scene.files; ++i) {
    const auto folder = kTree.in_folders ? top / fmt::format("p{}/d{}", i / 100, i / 10 % 10) : top;
    std::filesystem::create_directories(folder, error);
    std::ofstream file(folder / fmt::format("file-{}", i), std::ios::binary);
    file << std::string(kTree.file_bytes, 'x');
    if (!file.flush()) return fail(Code::kIo, "cannot write a file in {}", folder.string());
  }
  return ensure_bucket(scene, bucket_of_round(scene));
}

template <const LocalTree& kTree>
Result<uint64_t> put_tree(CostFixture& scene) {
  TRY(program, server_program());
  TRY_VOID(run_timed({program, "put", "--cluster", scene.cluster.cluster().directory(), "-r",
                      scene.directory / kTree.name / ".", bucket_of_round(scene)},
                     scene.directory / "put.log", scene.signals));
  return uint64_t{scene.files};
}

Result<uint64_t> create_buckets(CostFixture& scene) {
  return count_out(scene, buckets_of_round(scene), [&](S3Connection& connection, uint64_t number) {
    return demand(connection,
                  {.method = "PUT", .path = fmt::format("/new-{}-{}", scene.round, number)});
  });
}

constexpr CostCase kRows[] = {
    {"first-put-r", "file", ensure_tree<kFirstTree>, put_tree<kFirstTree>, true},
    {"flat-page", "page", ensure_flat_bucket, list_flat<false>},
    {"flat-page-delimiter", "page", ensure_flat_bucket, list_flat<true>},
    {"keys-in-folders", "page", ensure_folders, list_keys_in_folders},
    {"folders", "page", ensure_folders, list_folders},
    {"one-folder", "page", ensure_folders, list_one_folder},
    {"du", "sum", ensure_folders, repeat_du},
    {"multipart", "upload", ensure_uploads, upload_objects},
    {"multipart-range", "range", ensure_ranged_bucket, get_ranges},
    {"versioned-put", "put", ensure_versioned_bucket, put_versions},
    {"versioned-get", "get", ensure_versioned_bucket, get_versions},
    {"quota-put", "put", ensure_quota_bucket, put_under_quota},
    {"put-r-flat", "file", ensure_tree<kFlatTree>, put_tree<kFlatTree>},
    {"put-r-folders", "file", ensure_tree<kNestedTree>, put_tree<kNestedTree>},
    {"rm-r", "file", store_tree_to_remove, remove_tree, true},
    {"create-bucket", "bucket", needs_nothing, create_buckets},
    {"delete-objects", "key", store_keys_to_delete, delete_stored_keys},
    {"delete-objects-trash", "key", store_keys_for_trash, delete_stored_keys},
};

}  // namespace
}  // namespace dogfs::tool::cost_work

namespace dogfs::tool {

std::span<const CostCase> cost_rows() { return cost_work::kRows; }

std::vector<std::string> cost_row_names() {
  std::vector<std::string> names{std::string(kIdleRow)};
  for (const CostCase& row : cost_rows()) names.emplace_back(row.name);
  return names;
}

}  // namespace dogfs::tool
