#pragma once
// RequestSource: generates the requests to one bucket. Each bucket exercises only a few features,
// such as locks or native commands, so that requests often interact. Ids and ETags come from
// earlier answers, and may be stale. Shared by the clients of the bucket; pure.

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/random.h"
#include "sim/check/s3/request.h"

namespace dogfs::sim {

struct SourceOptions {
  size_t keys = 5;
  uint64_t size_max = 1 << 10;
  uint32_t large_parts = 0;  // the maximum number of 5 MiB parts
  bool trash = false;
  bool lifecycles = true;
  bool short_retentions = true;  // short retentions need clocks that do not jump
  bool encryption = false;       // the cluster has the encryption key kKmsKeyName
  bool old_cluster = false;      // generate only S3 requests, without lifecycles and quotas
};

// One client call. It has several requests only for a DeleteObjects or a directory's removal.
struct RequestStep {
  std::vector<model::Request> requests;
  Buffer bytes = {};
  Duration delay = {};  // the wait before the call, to overlap another client's request
  Duration pause = {};  // the wait in the middle of an HTTP body
};

class RequestSource {
 public:
  RequestSource(Random random, const SourceOptions& options);

  RequestStep next(Random random, Instant now);
  void learn(const model::Exchange& exchange);

  // Call when the cluster has been upgraded to the newest version.
  void upgraded() { options_.old_cluster = false; }
  // From now on requests aim at deleting the bucket.
  void begin_teardown() { winding_up_ = true; }
  bool has_lifecycle() const { return lifecycle_; }
  const std::vector<std::string>& keys() const { return keys_; }

 private:
  struct KnownUpload {
    std::string key;
    std::string id;
    bool checksum = false;
    model::Sse customer_key = model::Sse::kNone;
    std::map<uint32_t, model::NamedPart> parts = {};
    bool can_join = false;  // its first part is large, and no later request has been refused
  };
  class RequestGenerator;

  void learn_listing(const model::Exchange& exchange);
  void learn_upload(const model::Exchange& exchange);
  void remember(const std::string& key, const std::string& id, const std::string& etag);

  SourceOptions options_;
  std::vector<std::string> keys_;
  model::Requester owner_ = model::Requester::kAlice;
  // The features that this bucket's requests exercise.
  bool versions_ = false, suspends_ = false, locks_ = false, lifecycle_ = false, shared_ = false;
  bool quota_ = false, files_ = false, uploads_ = false, encrypts_ = false;

  std::vector<model::Request> opening_;  // the first requests, which create the bucket
  size_t opened_ = 0;                    // how many requests of `opening_` were answered
  bool winding_up_ = false;
  bool began_old_ = options_.old_cluster;
  char unused_name_ = 'o';  // the next directory name; no key begins with this or a later letter
  std::deque<model::ListingItem> versions_seen_;  // versions from recent answers, the latest last
  std::vector<model::ListingItem> last_listing_;
  std::map<std::string, std::string> etags_;         // the last ETag seen for each object key
  std::map<std::string, model::Sse> customer_keys_;  // each object's last known SSE-C key
  std::deque<KnownUpload> uploads_seen_;
  std::vector<model::ListingItem> trash_;
  std::optional<model::Request> next_page_;
  std::optional<KnownUpload> replaced_;  // an upload to complete while one of its parts is replaced
};

}  // namespace dogfs::sim
