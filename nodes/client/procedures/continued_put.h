#pragma once
// put_further: stores a local file in pieces, so that an interrupted put resumes after the last
// complete piece. Until the end the pieces are stored beside the path, in ".NAME.SOURCE.dogfs-part"
// (part_name.h), where SOURCE is a digest of which local file it is and when it was changed; then
// that file is renamed to the path. Parts of other files, and of other states of this one, are
// removed. Two programs that do the same at once help each other.

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/env/task.h"
#include "nodes/client/client.h"
#include "nodes/client/procedures/file_source.h"

namespace dogfs::procedures {

inline constexpr uint64_t kPutPieceBytesMin = 4 * limits::kMiB;

struct ContinuedPut {
  uint64_t bytes = 0;
  uint64_t begun_at = 0;  // bytes that an earlier attempt had stored
  uint32_t blocks_below_full_width = 0;
  uint64_t deduplicated_bytes = 0;
};

// Starts or resumes the put. `options.overwrite` and `options.version` must keep their defaults.
// kInvalid: no regular file, or pieces under kPutPieceBytesMin; kUnavailable: the local file was
// changed meanwhile. Errors of a put, a concatenation and a rename.
Task<Result<ContinuedPut>> put_further(nodes::Client& client, FileSource& source, std::string path,
                                       uint64_t piece_bytes, nodes::PutOptions options);

// Whether the path is in a bucket that keeps versions.
Task<Result<bool>> keeps_versions(nodes::Client& client, std::string path);
// Like partial_file_prefix(), for a path in the cluster. In a versioned bucket, partial files get a
// reserved name that is no S3 key, so they leave no versions and get no object lock.
Task<Result<std::string>> remote_part_begin(nodes::Client& client, std::string path);

// Removes the part files that resumable puts left for `path`, once the file is complete.
Task<> remove_parts(nodes::Client& client, std::string path);
// remove_parts() in two steps, so that the search can run beside a put.
Task<std::vector<std::string>> find_left_parts(nodes::Client& client, std::string path);
Task<> remove_left_parts(nodes::Client& client, std::vector<std::string> parts);

}  // namespace dogfs::procedures
