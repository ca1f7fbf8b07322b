#pragma once
// A request to one bucket and its answer, whichever interface carried them, and the history of such
// exchanges. Plain values. A field that an act does not use keeps its default.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/check/content.h"
#include "sim/check/s3/settings.h"

namespace dogfs::sim::model {

inline constexpr std::string_view kNullId = "null";
inline constexpr uint64_t kPartBytesMin = 5 << 20;

enum class Interface : uint8_t { kS3, kRest, kNative };

enum class Verb : uint8_t {
  // Reads.
  kGet,
  kHead,
  kGetTag,
  kGetLock,
  kGetVersioning,
  kGetEncryption,
  kList,
  kListVersions,
  kListUploads,
  kListParts,
  kListTrash,
  kListBuckets,  // has an item if the bucket is among them
  kUnsupported,  // an operation that the gateway does not know
  // Changes of the bucket.
  kCreateBucket,
  kDeleteBucket,
  kSetVersioning,
  kSetDefaultRetention,
  kSetPolicy,
  kSetBucketAcl,
  kSetOwnership,
  kSetPublicAccessBlock,
  kSetLifecycle,
  kSetEncryption,
  kSetQuota,
  // Changes of objects.
  kPut,
  kCopy,
  kDelete,
  kSetTag,
  kSetAcl,
  kSetRetention,
  kSetLegalHold,
  kBeginUpload,
  kPutPart,
  kComplete,
  kAbort,
  // Changes that S3 does not have.
  kMove,
  kMakeDirectory,
  kTruncate,
  kConcatenate,
  kOpenAppend,
  kAppend,      // to the file that kOpenAppend with the same content_number opened
  kRemoveTree,  // the share of one key in the removal of a directory
  kMoveTree,    // from the prefix `source` to the prefix `key`, which was never used
  kRestore,
};
inline bool is_read(Verb verb) { return verb < Verb::kCreateBucket; }

struct NamedPart {
  uint32_t number = 0;
  std::string etag;
  std::string crc32 = {};
  std::string keyed_etag = {};  // that the store gave a part with a customer's key
};

struct Request {
  Verb verb = Verb::kGet;
  Interface via = Interface::kS3;
  Who who = Who::kRoot;
  std::string key = {};
  std::string id = {};  // of a version, an upload or an entry of the trash
  std::string source = {};
  std::string source_id = {};
  // A directory of the path may be missing or in the way, which the model does not know.
  bool may_lack_path = false;

  // The bytes are make_bytes(content.length, content_number).
  Content content = {};
  uint64_t content_number = 0;
  std::string etag = {};  // that S3 defines for these bytes or parts
  bool checksum = false;  // with a CRC32
  bool bad_digest = false;
  std::optional<uint64_t> length = {};  // of a range from 0, a truncated file or a quota
  uint32_t part = 0;
  std::vector<NamedPart> parts = {};

  std::string if_match = {};
  std::string if_none_match = {};

  std::optional<std::string> tag = {};  // absent in a copy: the source's tag
  Acl acl = Acl::kPrivate;
  Retention retention = {};
  bool legal_hold = false;
  bool bypass = false;  // of a governance retention

  Sse sse = Sse::kNone;  // that is asked for, or the customer's key that is offered
  Sse source_sse = Sse::kNone;

  bool object_lock = false;
  bool enables = false;  // BucketOwnerEnforced; BlockPublicAcls and IgnorePublicAcls; no SSE-C
  Versioning versioning = Versioning::kNever;
  Policy policy = {};
  Lifecycle lifecycle = {};

  // Of listings, where `id` belongs to `after`. A quota is of the directory `prefix`.
  std::string prefix = {};
  std::string delimiter = {};
  std::string after = {};
  std::string token = {};  // a continuation token that stands for `after`
  uint32_t limit = 1000;
  bool overdue = false;  // the lifecycle has had ample time for all that it can ever remove
};

enum class Status : uint8_t {
  kUnknown,  // no answer, or one that leaves the outcome open
  kDone,
  kDenied,
  kNoSuchBucket,
  kNoSuchKey,
  kNoSuchVersion,
  kNoSuchUpload,
  kDeleteMarker,  // MethodNotAllowed
  kConditionFailed,
  kNotModified,
  kBucketExists,
  kBucketOwned,
  kBucketNotEmpty,
  kBucketState,
  kInvalid,
  kInvalidPart,
  kPartTooSmall,
  kBadDigest,
  kQuotaExceeded,
  kNotImplemented,
  kPathRefused,  // of REST and native commands: a name is missing, or in the way
  kOther,        // never right
};

// A line of a listing: a version, an upload, a part, or a file in the trash.
struct Item {
  std::string key;
  std::string id = {};
  std::string etag = {};
  uint64_t length = 0;
  bool marker = false;
  bool latest = false;
};

// A field is absent if the interface does not tell it.
struct Answer {
  Status status = Status::kUnknown;
  std::optional<std::string> id = {};
  std::optional<bool> marker = {};
  std::optional<std::string> etag = {};
  std::optional<uint64_t> length = {};
  std::optional<Content> content = {};
  std::optional<std::string> tag = {};
  std::optional<Retention> retention = {};
  std::optional<bool> legal_hold = {};
  std::optional<Versioning> versioning = {};
  Sses sses = {};  // none: not told; an answer of the model may have several
  std::vector<Item> items = {};
  std::vector<std::string> prefixes = {};
  bool more = false;
  std::string token = {};  // for the next page; not judged
  std::string text = {};   // of a refusal; not judged
};

struct Exchange {
  Request request;
  Answer answer = {};
  Instant began{};
  Instant ended = kNever;  // also an open request takes no effect after this
  uint32_t client = 0;     // its number among the clients of objects; 0: the checker
  bool open() const { return answer.status == Status::kUnknown; }
};
using BucketHistory = std::vector<Exchange>;

std::string_view name_of(Who who);
std::string_view name_of(Verb verb);
std::string_view name_of(Status status);
// One line each.
std::string describe(const Request& request);
std::string describe(const Answer& answer);
std::string describe(const Exchange& exchange);

}  // namespace dogfs::sim::model
