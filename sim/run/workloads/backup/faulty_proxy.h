#pragma once
// FaultyProxy: the HTTP server in front of a ForeignBucket. It injects the faults that stores and
// proxies are documented to have, and serves as a reverse or a forward proxy. One thread.

#include <cstdint>
#include <memory>
#include <string>

#include "core/env/network.h"
#include "core/env/nursery.h"
#include "sim/check/floors.h"
#include "sim/run/workloads/backup/foreign_bucket.h"

namespace dogfs::sim {

struct ProxyFault {
  enum class Kind : uint8_t {
    kErrorDocument,  // a temporary error of S3, also with the status 200
    kSlowDown,       // with Retry-After
    kRedirect,
    kErrorPage,     // the proxy's own HTML; the store may have performed the request
    kNotFoundPage,  // the request does not reach the store
    kWelcomePage,   // likewise, with the status 200
    kCutAnswer,     // the connection ends before or within the answer
    kSlowAnswer,
    kWrongRange,
    kFlippedBit,  // in an upload, or in the download of a pack
    kDenied,      // the only fault that may make a command fail
  };
  Kind kind = Kind::kErrorDocument;
  std::string at = {};  // the beginning of BucketRequest::summary()
  uint64_t passes = 0;  // so many matching requests succeed first
  uint64_t count = 0;   // the next matching request fails so often, if it is repeated

  // A fault that the client must outlast, or none.
  static ProxyFault generate(Random& random);
};

class FaultyProxy {
 public:
  FaultyProxy(Env& env, const std::string& host, ForeignBucket& bucket, Tally& tally);

  Address address() const { return listener_->address(); }
  // Runs until it is cancelled.
  Task<> serve(Nursery& connections);
  // Replaces the previous fault.
  void inject(ProxyFault fault) { fault_ = std::move(fault); }

 private:
  Task<> serve_connection(Stream stream);
  bool strikes(const BucketRequest& request);
  nodes::S3Answer forward(const BucketRequest& request);
  nodes::S3Answer faulty_answer(BucketRequest request);

  Env& env_;
  ForeignBucket& bucket_;
  Tally& tally_;
  std::unique_ptr<Listener> listener_;
  ProxyFault fault_;
};

}  // namespace dogfs::sim
