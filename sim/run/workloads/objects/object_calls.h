#pragma once
// Changes S3 objects through nodes::Client as a gateway would, but without HTTP. Besides the
// client's errors, an outcome other than kDone gives kPrecondition, or kExists for a bucket.

#include <string>

#include "core/base/error.h"
#include "core/env/task.h"
#include "core/namespace/api/objects/labels.h"
#include "nodes/client/client.h"

namespace dogfs::sim {

metadata::CreateBucket versioned_bucket(std::string name);

Task<Result<metadata::ObjectChanged>> change_object(nodes::Client& client,
                                                    metadata::Operation operation);
// Stores an object, or a part of a multipart upload.
Task<Result<metadata::ObjectChanged>> put_object(nodes::Client& client, metadata::ObjectWrite write,
                                                 std::string bytes = {},
                                                 metadata::Labels labels = {});

}  // namespace dogfs::sim
