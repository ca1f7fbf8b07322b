#pragma once
// ObjectBody: the bytes of an object as a request brings them, out of whatever chunks they came in,
// counted and checked against all that the request says of them. A put that reads to its end knows
// that they are right: a wrong one ends with an error. Lives as long as the request.

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/env/env.h"
#include "core/http/headers.h"
#include "core/s3/chunked_body.h"
#include "core/s3/digest.h"
#include "core/s3/error.h"
#include "core/s3/form_policy.h"
#include "nodes/client/byte_stream.h"

namespace dogfs::nodes {

struct S3Call;

class ObjectBody final : public ByteSource {
 public:
  struct Expected {
    std::optional<uint64_t> length;      // of the object; absent: its end will tell
    std::optional<std::string> payload;  // SHA-256 in hexadecimal, of what is sent
    std::optional<std::string> md5;      // its bytes
    std::optional<s3::Algorithm> checksum;
    std::optional<std::string> checksum_value;  // in base64; absent: it is only computed
    bool checksum_follows = false;              // in a trailer
    bool chunked = false;                       // aws-chunked
    std::optional<s3::ChunkSigning> signing;
    s3::FormBounds bounds;  // of the length, as the policy of a form has them
  };
  // As the headers of the request say. Refuses what cannot be.
  static s3::Result<Expected> expected(const S3Call& call);
  // Digests alone, out of headers or of the fields of a form.
  static s3::Result<> read_digests(const http::Headers& headers, Expected& out);

  ObjectBody(Env& env, ByteSource& source, Expected expected);

  Task<Result<Buffer>> read(size_t max) override;
  // Begins again from the first byte. False: too much was read for that.
  bool rewind();

  // Why the body was refused, when a read gave an error.
  const std::optional<s3::Error>& refusal() const { return refusal_; }
  const std::optional<uint64_t>& length() const { return expected_.length; }
  // Once all was read: the digest in hexadecimal, and the checksum that the client chose.
  const std::string& md5() const { return md5_; }
  const std::optional<std::pair<s3::Algorithm, std::string>>& checksum() const { return checksum_; }

 private:
  Task<s3::Result<>> fetch(size_t max);
  Task<> add(std::vector<Buffer> pieces);
  s3::Result<> check();
  s3::Result<> check_checksum();
  std::optional<std::string> promised_checksum() const;

  // Fed off the event loop, one piece after another.
  struct Sums {
    std::unique_ptr<s3::Digest> md5;
    std::unique_ptr<s3::Digest> payload;
    std::unique_ptr<s3::Digest> checksum;
    void add(std::string_view bytes) const;
  };

  Env& env_;
  ByteSource& source_;
  Expected expected_;
  std::optional<s3::ChunkedBody> chunks_;
  std::shared_ptr<Sums> sums_;
  std::deque<Buffer> ready_;  // to be given
  std::vector<Buffer> kept_;  // all that was given, while it is little
  bool keeps_ = true;
  uint64_t bytes_ = 0;
  bool ended_ = false;
  std::optional<s3::Error> refusal_;
  std::string md5_;
  std::optional<std::pair<s3::Algorithm, std::string>> checksum_;
};

}  // namespace dogfs::nodes
