#include "tools/bench/groups/group_work.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/slots.h"
#include "nodes/client/client.h"
#include "nodes/client/memory_stream.h"

namespace dogfs::tool::group_work {
namespace {

constexpr std::string_view kFlatBucket = "flat";
constexpr size_t kObjectBytes = 64;
constexpr uint64_t kFillersMax = 2048;

metadata::BucketName flat_bucket() { return {.name = std::string(kFlatBucket)}; }

Task<Result<uint64_t>> take_numbers(nodes::Client& client, NumberedWork work, uint64_t& next,
                                    uint64_t count) {
  while (next < count) {
    const uint64_t number = next++;
    CO_TRY_VOID(co_await work(client, number));
  }
  co_return uint64_t{0};
}

// Creates an implied directory, as the gateway does for a key's prefix. S3 does not list it.
Task<Result<uint64_t>> make_folder(nodes::Client& client, std::string path) {
  const metadata::MakeDirectory folder{
      .path = std::move(path), .parents = true, .policy = {}, .implied = true};
  CO_TRY_VOID(co_await client.make_directory(folder));
  co_return uint64_t{0};
}

}  // namespace

std::string path_in(uint32_t directory, std::string_view name) {
  return fmt::format("{}/d{:03}/{}", kTop, directory, name);
}

std::string file_path(uint64_t number) {
  return path_in(static_cast<uint32_t>(number % kSpreadDirectories),
                 fmt::format("file-{:019}", number));
}

Task<Result<void>> prepare(nodes::Client& client) {
  CO_TRY_VOID(co_await client.make_directory(std::string(kTop), false, std::nullopt));
  for (uint32_t i = 0; i < kSpreadDirectories; ++i) {
    std::string path = path_in(i, "");
    path.pop_back();
    CO_TRY_VOID(co_await client.make_directory(std::move(path), false, std::nullopt));
  }
  const metadata::CreateBucket bucket{.name = std::string(kFlatBucket), .labels = {}};
  CO_TRY_VOID(co_await client.change_objects(bucket));
  co_return Result<void>();
}

Task<Result<void>> find_groups(nodes::Client& client, Directories& out) {
  out.clear();
  for (uint32_t i = 0; i < kSpreadDirectories; ++i) {
    CO_TRY(found, co_await client.stat(file_path(i)));
    out[metadata::group_of_position(found.position)].push_back(i);
  }
  co_return Result<void>();
}

Effort effort_for_concurrency(uint32_t in_flight) {
  return {.clients = in_flight,
          .together = true,
          .programs = static_cast<uint32_t>((in_flight - 1) / limits::kClientRequestsMax + 1)};
}

Result<void> for_each_number(GroupedCluster& cluster, uint64_t count, const NumberedWork& work) {
  constexpr uint64_t kTurnsMin = 16;  // operations per worker, to amortise opening its session
  Effort effort = effort_for_concurrency(
      static_cast<uint32_t>(std::clamp<uint64_t>(count / kTurnsMin, 1, kFillersMax)));
  effort.turns = 1;
  uint64_t next = 0;
  TRY_VOID(cluster.run(effort, [&](nodes::Client& client, uint32_t, uint64_t) {
    return take_numbers(client, work, next, count);
  }));
  return {};
}

Result<Directories> spread_directories(GroupedCluster& cluster) {
  TRY_VOID(cluster.with_client([](Env&, nodes::Client& client) { return prepare(client); }));
  TRY_VOID(for_each_number(cluster, kSpreadDirectories, [](nodes::Client& client, uint64_t number) {
    return create(client, file_path(number));
  }));
  Directories directories;
  TRY_VOID(cluster.with_client(
      [&](Env&, nodes::Client& client) { return find_groups(client, directories); }));
  return directories;
}

std::string FolderTree::folder(uint64_t number) { return fmt::format("folder-{:07}", number); }

Result<void> fill(GroupedCluster& cluster, const FolderTree& tree) {
  TRY_VOID(for_each_number(cluster, tree.folders, [&](nodes::Client& client, uint64_t number) {
    return make_folder(client, fmt::format("{}/{}", tree.bucket, FolderTree::folder(number)));
  }));
  return for_each_number(cluster, tree.files, [&](nodes::Client& client, uint64_t number) {
    const std::string folder = FolderTree::folder(number * tree.folders / tree.files);
    return create(client, fmt::format("{}/{}/key-{:09}", tree.bucket, folder, number));
  });
}

Task<Result<uint64_t>> create(nodes::Client& client, std::string path) {
  nodes::MemorySource source{std::string()};
  nodes::PutOptions options;
  options.size = 0;
  CO_TRY_VOID(co_await client.put(std::move(path), source, std::move(options)));
  co_return uint64_t{0};
}

Task<Result<uint64_t>> stat(nodes::Client& client, std::string path) {
  CO_TRY_VOID(co_await client.stat(std::move(path)));
  co_return uint64_t{0};
}

Task<Result<uint64_t>> put_object(nodes::Client& client, uint64_t number) {
  const std::string key = fmt::format("key-{:020}", number);
  nodes::MemorySource source{std::string(kObjectBytes, 'x')};
  nodes::PutOptions options;
  options.size = kObjectBytes;
  options.attributes.labels.push_back({metadata::LabelKind::kHeader,
                                       std::string(metadata::kEtagLabel),
                                       fmt::format("{:032x}", number)});
  options.object = [&key] {
    return metadata::ObjectWrite{.name = {.bucket = flat_bucket(), .key = key}};
  };
  std::string path = fmt::format("/{}/{}", kFlatBucket, key);
  CO_TRY(stored, co_await client.put(std::move(path), source, std::move(options)));
  if (stored.object.outcome != metadata::ObjectOutcome::kDone)
    co_return fail(Code::kPrecondition, "the object {} was refused", key);
  co_return stored.bytes;
}

Task<Result<uint64_t>> rename_back_and_forth(nodes::Client& client, std::string one,
                                             std::string other, uint64_t turn) {
  if (turn % 2 == 1) std::swap(one, other);
  CO_TRY_VOID(co_await client.rename(metadata::Rename{std::move(one), std::move(other)}));
  co_return uint64_t{0};
}

Task<Result<uint64_t>> list_names(nodes::Client& client) {
  CO_TRY_VOID(co_await client.list(fmt::format("/{}", kFlatBucket), "", limits::kListPageMax));
  co_return uint64_t{0};
}

Task<Result<uint64_t>> list_objects(nodes::Client& client) {
  const metadata::ObjectsQuery query{.bucket = flat_bucket(), .range = {}};
  CO_TRY_VOID(co_await client.ask_objects<metadata::KeyListing>(query));
  co_return uint64_t{0};
}

}  // namespace dogfs::tool::group_work
