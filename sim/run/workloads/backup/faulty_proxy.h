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
    kErrorDocument,  // a temporary S3 error, sometimes under the HTTP status 200
    kSlowDown,       // a throttling response with a Retry-After header
    kRedirect,
    kErrorPage,     // the proxy's own HTML; the store may have performed the request
    kNotFoundPage,  // the proxy's own 404 page; the request does not reach the store
    kWelcomePage,   // the proxy's own page with status 200; the store is not reached
    kCutAnswer,     // the connection ends before or within the answer
    kSlowAnswer,
    kWrongRange,
    kFlippedBit,  // corrupts an upload, or the download of backup data
    kDenied,      // access is denied; the only fault that may make a command fail
  };
  Kind kind = Kind::kErrorDocument;
  std::string at = {};  // matches requests whose BucketRequest::summary() has this prefix
  uint64_t passes = 0;  // the number of matching requests that succeed before the fault
  uint64_t count = 0;   // how many attempts of the next matching request fail

  // Returns a random temporary fault that the client's retries must overcome, or no fault.
  static ProxyFault generate(Random& random);
};

class FaultyProxy {
 public:
  FaultyProxy(Env& env, const std::string& host, ForeignBucket& bucket, Tally& tally);

  Address address() const { return listener_->address(); }
  // Accepts and serves connections until it is cancelled.
  Task<> serve(Nursery& connections);
  // Sets the fault for later requests, replacing the previous fault.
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
