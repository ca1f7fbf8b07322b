// The answers that only the follower of a standby asks for (nodes/gateway/import/README.md).

#include <string>
#include <utility>

#include "core/namespace/api/events/follow_requests.h"
#include "core/namespace/api/slots.h"
#include "core/s3/events/native_line.h"
#include "nodes/client/events/follow_labels.h"
#include "nodes/client/events/followed_buckets.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/gateway/objects/errors.h"
#include "nodes/gateway/s3/handlers.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes::s3api {
namespace {

// Beyond this bound the answer ends with a gap. Those files follow when they are finished.
constexpr size_t kUnfinishedAnswerBytesMax = limits::kMiB;

std::string lines_of_unfinished_files(const metadata::UnfinishedFiles& files,
                                      const std::string& prefix) {
  std::string out;
  for (const metadata::ChangeEvent& event : files.events) {
    if (!concerns_prefix(event, prefix)) continue;
    s3::NativeLine line;
    line.kind = event.kind == metadata::ChangeKind::kTree ? s3::NativeLine::Kind::kTree
                                                          : s3::NativeLine::Kind::kKey;
    line.event = metadata::event_name(event.kind);
    line.key = event.key;
    out += s3::write_native_line(line) + '\n';
  }
  return out;
}

}  // namespace

// A missing bucket gets the header too, so that a follower can tell it from a missing cluster.
Task<Done> add_lineage_header(S3Call& call, bool bucket_exists) {
  if (!call.headers.has(kLineageHeader) || call.caller.anonymous()) co_return Done();
  CO_TRY(lineage, to_s3_error(co_await bucket_identity(call.client, call.bucket_name())));
  if (bucket_exists)
    for (const std::string& identity : FollowRole::of(call.bucket().info.labels).lineage)
      lineage += ',' + identity;
  call.add_header(kLineageHeader, lineage);
  co_return Done();
}

Task<Done> list_unfinished(S3Call& call) {
  CO_TRY_VOID(co_await call.objects.admit_with_fresh_settings(call.request));
  std::string lines;
  metadata::UnfinishedFilesQuery query{.bucket = call.bucket_name()};
  while (query.group < metadata::kSlots && lines.size() < kUnfinishedAnswerBytesMax) {
    CO_TRY(
        page,
        to_s3_error(
            co_await call.client.put_parts().session.query_for<metadata::UnfinishedFiles>(query)));
    lines += lines_of_unfinished_files(page.value, call.parameter("prefix"));
    CO_TRY_VOID(co_await call.reserve(2 * lines.size()));
    query.after = page.value.next.value_or(metadata::FileHandle());
    if (!page.value.next) query.group = page.value.next_group;
  }
  if (query.group < metadata::kSlots)
    lines +=
        s3::write_native_line(s3::NativeLine::of({.kind = metadata::ChangeKind::kGap}, "")) + '\n';
  co_return co_await call.answer_document(std::move(lines), "application/x-ndjson");
}

}  // namespace dogfs::nodes::s3api
