#pragma once
// The requests that BlockingClient and the C interface give to a Worker. Each comment names the
// members of the Reply that the request fills. Errors are those of nodes::Client. Memory, sources
// and sinks stay the caller's, who keeps them until the call has ended.

#include <cstdint>
#include <string>
#include <string_view>

#include "nodes/client/byte_stream.h"
#include "tools/client/call.h"

namespace dogfs::requests {

using WriteOptions = BlockingClient::WriteOptions;

struct Range {
  uint64_t offset = 0;
  uint64_t length = UINT64_MAX;
  bool from_end = false;  // the range begins `offset` bytes before the end, or at the start
};

Request put(std::string path, std::string_view bytes, WriteOptions options);
Request put(std::string path, nodes::ByteSource& source, WriteOptions options);
// Reply::number is the handle of the new upload.
Request create(std::string path, WriteOptions options);
Request write(uint64_t upload, std::string_view bytes);
Request commit(uint64_t upload);
// Reply::number is the record's offset in the file.
Request append(std::string path, std::string_view record);

// In the requests below, `snapshot` names a snapshot at or above the path; empty: the live tree.

// Reply::number is the count of bytes read. Without a sink, Reply::bytes holds them.
Request get(std::string path, Range range, std::string customer_key, nodes::ByteSink* sink,
            std::string snapshot = {});
// Reply::number is the handle, and Reply::entries has one entry with the size. Reply::text
// identifies the content: it differs between files, and after a write in place.
Request open(std::string path, bool hold, std::string customer_key, std::string snapshot = {});
// Reply::number is the count of bytes read.
Request read(uint64_t file, uint64_t offset, char* into, size_t length);

// Reply::entries has one entry.
Request stat(std::string path, std::string snapshot = {});
// Reply::entries has up to `count` names after `after`. Reply::number is 1 if more follow.
Request list(std::string path, std::string after, size_t count, std::string snapshot = {});

Request make_directory(std::string path, bool parents);
// Reply::text is a warning, or empty. Only the options `if_absent` and `parents` apply.
Request rename(std::string from, std::string to, WriteOptions options);
// Only the options `if_absent`, `if_version` and `parents` apply.
Request copy(std::string from, std::string to, WriteOptions options);
Request remove(std::string path, bool recursive, std::string if_version);

// Reply::text is a warning, or empty.
Request create_snapshot(std::string path, std::string name);
Request delete_snapshot(std::string path, std::string name);
// Reply::entries has the snapshots at, above and below the path; link_target is the directory.
Request list_snapshots(std::string path);

}  // namespace dogfs::requests
