// Appended records by one writer and by eight, beside the null append: a sink for each replica,
// which gets the same bytes and syncs them before it answers. All writers append to one file.

#include <array>
#include <memory>
#include <vector>

#include "nodes/client/appender.h"
#include "nodes/client/client.h"
#include "tools/bench/data/data_parts.h"
#include "tools/bench/data/data_scene.h"

namespace dogfs::tool {
namespace {

constexpr uint64_t kRecordBytes = 4 * limits::kKiB;
constexpr std::array<uint32_t, 2> kWriters{1, 8};

struct AppendedFile {
  const char* path;
  std::string_view policy;  // empty: the cluster's
  uint32_t replicas;
};
// A log of two also commits the length of each batch through the metadata log.
constexpr AppendedFile kFiles[] = {{"/appends", "", 3}, {"/appends-on-two", "rs-2-1", 2}};

// The writer opens the file before its first record.
Task<Result<uint64_t>> append_one(DataScene& scene, nodes::Client& client, AppendedFile file,
                                  std::unique_ptr<nodes::Appender>& appender, uint64_t turn) {
  if (!appender) {
    nodes::AppendOptions options;
    if (!file.policy.empty()) options.policy = *placement::Policy::parse(file.policy);
    CO_TRY(opened, co_await client.open_append(file.path, options));
    appender = std::move(opened);
  }
  CO_TRY_VOID(co_await appender->append(scene.pattern().at(turn * kRecordBytes, kRecordBytes)));
  co_return kRecordBytes;
}

Result<void> append(DataScene& scene, const AppendedFile& file, uint32_t writers) {
  const double seconds = scene.options().seconds;
  const Label label{.part = "append",
                    .operation = "append",
                    .condition = file.policy,
                    .bytes = kRecordBytes,
                    .clients = writers,
                    .round = 1};
  TRY(null, scene.run_null(
                [&] {
                  return scene.null_system().repeat({.request = NullSystem::Request::kAppend,
                                                     .bytes_each = kRecordBytes,
                                                     .sinks = file.replicas,
                                                     .clients = writers,
                                                     .seconds = seconds,
                                                     .file_bytes = kRecordBytes,
                                                     .range = 0});
                },
                file.replicas));
  scene.report_null(label, null);
  std::vector<std::unique_ptr<nodes::Appender>> appenders(writers);
  TRY(real,
      scene.run({.clients = writers, .seconds = seconds, .at_end = [&] { appenders.clear(); }},
                [&](nodes::Client& client, uint32_t writer, uint64_t turn) {
                  return append_one(scene, client, file, appenders[writer], turn);
                }));
  scene.report(label, real, &null);
  return {};
}

}  // namespace

Result<void> run_append_part(DataScene& scene) {
  for (const AppendedFile& file : kFiles)
    for (const uint32_t writers : kWriters) TRY_VOID(append(scene, file, writers));
  return {};
}

}  // namespace dogfs::tool
