#pragma once
// One read of a range of plain bytes, whether the file is encrypted or not. Of an encrypted file a
// FileReader fetches the frames that hold the range, and no byte reaches the sink before its frame
// is authenticated. One thread.

#include <memory>

#include "nodes/client/api/byte_stream.h"
#include "nodes/client/read/file_places.h"

namespace dogfs::nodes {

struct ReadSeries;

// The stored bytes that hold a range of plain bytes, which is not empty. The segments have its
// first and its last byte.
ec::ByteRange stored_range(const metadata::LocatedSegment& first,
                           const metadata::LocatedSegment& last, ec::ByteRange plain);

// Errors as of Client::get(). `delivered`: the bytes that the sink has taken, also after an error.
Task<Result<GetResult>> read_plain_bytes(ReadPath& path, std::shared_ptr<FilePlaces> places,
                                         ByteSink& sink, GetOptions options, uint64_t& delivered,
                                         ReadSeries* series = nullptr);

}  // namespace dogfs::nodes
