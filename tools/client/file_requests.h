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
// number: the handle of an upload.
Request create(std::string path, WriteOptions options);
Request write(uint64_t upload, std::string_view bytes);
Request commit(uint64_t upload);
// number: where the record begins.
Request append(std::string path, std::string_view record);

// `snapshot` names a tree snapshot of a directory at or above the path; empty: the present.

// number: how many bytes. Without a sink also bytes.
Request get(std::string path, Range range, std::string customer_key, nodes::ByteSink* sink,
            std::string snapshot = {});
// number: the handle. entries: one, with the size. text: differs for any two files, and after a
// write in place.
Request open(std::string path, bool hold, std::string customer_key, std::string snapshot = {});
// number: how many bytes.
Request read(uint64_t file, uint64_t offset, char* into, size_t length);

// entries: one.
Request stat(std::string path, std::string snapshot = {});
// entries: up to `count` that are named after `after`. number: 1 if more follow.
Request list(std::string path, std::string after, size_t count, std::string snapshot = {});

Request make_directory(std::string path, bool parents);
// text: a warning, or empty. Of the options `if_absent` and `parents` count.
Request rename(std::string from, std::string to, WriteOptions options);
// Of the options the conditions and `parents` count.
Request copy(std::string from, std::string to, WriteOptions options);
Request remove(std::string path, bool recursive, std::string if_version);

// text: a warning, or empty.
Request create_snapshot(std::string path, std::string name);
Request delete_snapshot(std::string path, std::string name);
// entries: the snapshots at, above and below the path, with their directories as link targets.
Request list_snapshots(std::string path);

}  // namespace dogfs::requests
