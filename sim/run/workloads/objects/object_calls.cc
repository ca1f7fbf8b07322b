#include "sim/run/workloads/objects/object_calls.h"

#include <utility>

#include "nodes/client/memory_stream.h"

namespace dogfs::sim {
namespace {

Result<metadata::ObjectChanged> unless_refused(metadata::ObjectChanged changed) {
  if (changed.outcome == metadata::ObjectOutcome::kDone) return changed;
  const bool exists = changed.outcome == metadata::ObjectOutcome::kBucketExists;
  return fail(exists ? Code::kExists : Code::kPrecondition, "the request has the outcome {}",
              std::to_underlying(changed.outcome));
}

}  // namespace

metadata::CreateBucket versioned_bucket(std::string name) {
  return {std::move(name),
          {{metadata::LabelKind::kXattr, std::string(metadata::kVersioningLabel), "Enabled"}}};
}

Task<Result<metadata::ObjectChanged>> change_object(nodes::Client& client,
                                                    metadata::Operation operation) {
  CO_TRY(changed, co_await client.change_objects(std::move(operation)));
  co_return unless_refused(std::move(changed));
}

Task<Result<metadata::ObjectChanged>> put_object(nodes::Client& client, metadata::ObjectWrite write,
                                                 std::string bytes, metadata::Labels labels) {
  nodes::PutOptions options;
  options.attributes.labels = std::move(labels);
  options.size = bytes.size();
  options.in_blocks = write.part > 0;
  options.object = [&write] { return write; };
  nodes::MemorySource source(std::move(bytes));
  const std::string path = fmt::format("/{}/{}", write.name.bucket.name, write.name.key);
  CO_TRY(put, co_await client.put(path, source, std::move(options)));
  co_return unless_refused(std::move(put.object));
}

}  // namespace dogfs::sim
