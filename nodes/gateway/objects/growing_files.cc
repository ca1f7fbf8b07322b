#include "nodes/gateway/objects/growing_files.h"

#include <utility>

#include "nodes/client/put/put_parts.h"
#include "nodes/client/read/append_tail.h"
#include "nodes/client/read/read_path.h"

namespace dogfs::nodes {

Task<Result<metadata::FileLocation>> locate_growing(Client& client, metadata::FileHandle file,
                                                    uint64_t offset) {
  const ReadPath& reads = client.read_path();
  const auto locate_from = [&](uint64_t first) {
    return locate_with_tail(reads.calls, client.put_parts().session,
                            {.file = file, .offset = first, .reading = metadata::Reading::kPlain},
                            reads.options.operation_limit);
  };
  CO_TRY(located, co_await locate_from(offset));
  metadata::FileLocation& location = located.second;
  if (location.more) {  // the answer has not reached the open block
    CO_TRY(rest, co_await locate_from(location.length));
    location.length = rest.second.length;
  }
  co_return std::move(location);
}

}  // namespace dogfs::nodes
