#include "sim/run/workloads/backup/source_tree.h"

#include <array>

#include <fmt/format.h>

#include "core/namespace/api/objects/labels.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/procedures/restoring/live_entries.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/transport/session.h"
#include "sim/check/content.h"

namespace dogfs::sim {
namespace {

constexpr const char* kSourceCustomerKey = "a customer's key of 32 bytes ...";

std::string generate_source_key(Random& random) {
  std::string key(1, static_cast<char>('a' + random.below(4)));
  while (key.size() < 5 && random.chance(1, 2)) key += random.chance(1, 2) ? "/a" : "/b";
  return key;
}

// Puts a file with one of few contents and a fixed mtime, to test change detection and reuse.
Task<Result<void>> put_source_file(Random& random, nodes::Client& client, std::string top,
                                   std::string key) {
  constexpr std::array<size_t, 5> kSizes = {0, 100, 100, 100, 9000};
  const size_t size = kSizes.at(random.below(kSizes.size()));
  nodes::MemorySource source(make_bytes(size, random.below(12) | uint64_t{7} << 60));
  nodes::PutOptions options{.modified = WallTime{1'700'000'000'000'000'000},
                            .in_blocks = size > 0 && random.chance(1, 8)};
  if (random.chance(1, 6)) options.encryption.customer_key = kSourceCustomerKey;
  if (random.chance(2, 3))
    options.object = [&] { return metadata::ObjectWrite{{{top.substr(1)}, key}}; };
  CO_TRY_VOID(co_await client.put(fmt::format("{}/{}", top, key), source, options));
  co_return Result<void>();
}

Task<Result<metadata::Operation>> generate_source_operation(Random& random, nodes::Client& client,
                                                            std::string top) {
  CO_TRY(listing, co_await client.ask_objects<metadata::KeyListing>(
                      metadata::ObjectsQuery{.bucket = {top.substr(1)}, .versions = true}));
  const std::string other = fmt::format("{}/{}", top, generate_source_key(random));
  if (listing.objects.empty()) co_return metadata::MakeDirectory{other, true, {}};
  const metadata::ObjectVersion& version = listing.objects[random.below(listing.objects.size())];
  const std::string path = fmt::format("{}/{}", top, version.key);
  const metadata::InodeName inode{version.file, {}, {path}};
  switch (listing.objects.size() > 12 ? 0 : random.below(11)) {
    case 0: co_return metadata::DeleteObject{{{top.substr(1)}, version.key, version.version}};
    case 1: co_return metadata::DeleteObject{{{top.substr(1)}, version.key}};
    case 2: co_return metadata::Remove{other, true, true};
    case 3: co_return metadata::Rename{path.substr(0, top.size() + 2), other};
    case 4: co_return metadata::MakeDirectory{other, true, {}};
    case 5:
      co_return metadata::CreateEntry{
          .path = other, .type = metadata::FileType::kSymlink, .target = "a", .replaces = true};
    case 6:
    case 7: co_return metadata::LinkEntry{other, {}, inode};
    case 8:
      co_return metadata::WriteInode{
          .inode = inode,
          .bytes = metadata::ContentChange{.length_min = 70'000,
                                           .hole = metadata::FileRange{random.below(200), 50}}};
    case 9: co_return metadata::SetQuota{other, {.entries = random.between(1, 6)}};
    default:
      co_return metadata::SetAttributes{.path = other,
                                        .owner = "ann",
                                        .mode = static_cast<uint16_t>(random.below(01000)),
                                        .labels = {{metadata::LabelKind::kTag, "of", version.key}}};
  }
}

Task<Result<void>> describe_versions(nodes::Client& client, std::string top, TreeDescription& out) {
  CO_TRY(listing, co_await client.ask_objects<metadata::KeyListing>(
                      metadata::ObjectsQuery{.bucket = {top.substr(1)}, .versions = true}));
  for (const metadata::ObjectVersion& version : listing.objects) {
    nodes::MemorySink sink;
    const nodes::GetOptions options{.file = version.file,
                                    .customer_key = version.encryption ? kSourceCustomerKey : ""};
    if (version.length > 0) CO_TRY_VOID(co_await client.get(top, sink, options));
    out["the key " + version.key] += fmt::format(
        "[{} latest {} at {} etag {} encrypted {} bytes {} {:x}]", version.version, version.latest,
        version.modified.nanoseconds, version.delete_marker ? "marker" : version.etag,
        version.encryption.has_value(), version.length, content_of(sink.bytes).digest);
  }
  co_return Result<void>();
}

}  // namespace

Task<Result<void>> change_source_tree(Env& env, nodes::Client& client, std::string top) {
  Random& random = env.random();
  if (random.chance(1, 3))
    co_return co_await put_source_file(random, client, top, generate_source_key(random));
  CO_TRY(operation, co_await generate_source_operation(random, client, top));
  CO_TRY_VOID(co_await client.put_parts().session.execute(std::move(operation)));
  co_return Result<void>();
}

Task<Result<TreeDescription>> describe_tree(nodes::Client& client, std::string top) {
  TreeDescription out;
  CO_TRY_VOID(co_await describe_versions(client, top, out));
  CO_TRY(root, co_await client.attributes(top));
  std::map<InodeId, std::string> first_names;
  std::vector<std::pair<std::string, InodeId>> directories = {{"", root.id}};
  for (size_t i = 0; i < directories.size(); ++i) {
    const auto [directory, id] = directories[i];
    CO_TRY(own, co_await procedures::live_entry(client, top + directory));
    out[directory + '/'] = fmt::format("quota {}", own.image.quota.entries.value_or(0));
    CO_TRY(page, co_await client.list({top + directory, "", limits::kListPageMax, {"of"}, id}));
    for (const metadata::ListEntry& entry : page.listing.entries) {
      const metadata::InodeStatus& status = *entry.attributes.status;
      const std::string path = fmt::format("{}/{}", directory, entry.name);
      if (status.is_directory()) directories.emplace_back(path, entry.attributes.id);
      out[path] = fmt::format(
          "{} {} {:o} at {} tag {} sparse {} link to {} same as {}", file_type_name(status.type),
          status.owner, status.mode, entry.attributes.modified.nanoseconds,
          find_label(entry.attributes.inode.labels, metadata::LabelKind::kTag, "of").value_or(""),
          status.length - status.data_bytes, entry.attributes.link_target,
          first_names.try_emplace(entry.attributes.id, path).first->second);
    }
  }
  co_return out;
}

}  // namespace dogfs::sim
