#pragma once
// PlainRelay: the baseline of a large S3 get. A source sends a cached file by sendfile. The relay
// receives it, verifies its CRCs and sends it as an HTTP answer. Both are blocking threads, two for
// each connection. There are no signatures, metadata, stripes or limits: every request is answered
// with the next of several stored copies of one object.

#include <cstdint>
#include <filesystem>
#include <memory>

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/env/network.h"

namespace dogfs::tool {

class PlainRelay {
 public:
  // Writes `copies` copies of the object to `file`, which the caller removes, and starts serving.
  static Result<std::unique_ptr<PlainRelay>> start(const std::filesystem::path& file,
                                                   const Buffer& object, uint64_t copies);
  // Waits until the clients have closed their connections.
  ~PlainRelay();

  Address address() const;

 private:
  struct State;
  PlainRelay();

  const std::unique_ptr<State> state_;
};

}  // namespace dogfs::tool
