#pragma once
// ChunkedBody: an incremental decoder for aws-chunked request bodies, with optional chunk
// signatures and trailing checksums. It yields the bytes of the object without copying them. Owned
// by the request; pure.
//
//   10000;chunk-signature=ad80c730...\r\n<65536 bytes>\r\n
//   0;chunk-signature=b6c6ea8a...\r\n
//   x-amz-checksum-crc32c:sOO8/Q==\r\n
//   x-amz-trailer-signature:d81f82fc...\r\n
//   \r\n
//
// Clients differ after the last chunk: lines end with or without a carriage return, and empty lines
// come before, between and after the trailers, or nowhere.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/buffer.h"
#include "core/http/headers.h"
#include "core/s3/checksums/digest.h"
#include "core/s3/error.h"
#include "core/s3/signature.h"

namespace dogfs::s3 {

// The state from which the signature of the next chunk is computed.
struct ChunkSigning {
  std::string key;     // the signing key
  std::string time;    // the request's timestamp, such as "20130524T000000Z"
  std::string scope;   // the credential scope, as text
  std::string before;  // the signature of the request, later that of the chunk before
};

class ChunkedBody {
 public:
  // Without `signing` no signature is checked.
  explicit ChunkedBody(std::optional<ChunkSigning> signing) : signing_(std::move(signing)) {}

  // Decodes the next bytes of the body, and appends the object's bytes to `out`.
  Result<> add(const Buffer& bytes, std::vector<Buffer>& out);
  // Whether the body so far is complete and valid, so that it may end here.
  bool ended() const { return state_ == State::kEnded; }
  const http::Headers& trailers() const { return trailers_; }

 private:
  enum class State : uint8_t { kSize, kData, kDataEnd, kTrailer, kEnded };
  Result<> take_line();
  Result<> begin_chunk();
  Result<> end_chunk();
  Result<> take_trailer();
  Result<> check_trailer_signature();

  std::optional<ChunkSigning> signing_;
  State state_ = State::kSize;
  std::string line_;
  uint64_t left_ = 0;  // bytes left in the chunk; after the last chunk, trailer lines still allowed
  std::string signature_;  // the signature sent with the current chunk
  std::unique_ptr<Digest> sum_;
  std::string trailer_text_;  // the trailers, in the form that is signed
  http::Headers trailers_;
};

}  // namespace dogfs::s3
