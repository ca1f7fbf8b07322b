#pragma once
// A request to one bucket and its answer, whichever interface carried them, and the history of such
// exchanges. Plain values. A field that an operation does not use keeps its default.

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
  // Requests that only read.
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
  kListBuckets,  // the answer has one item if this bucket is listed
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
  kAppend,      // appends to the file that kOpenAppend with the same content_number opened
  kRemoveTree,  // the effect of a directory's removal on one key
  kMoveTree,    // renames the prefix `source` to the unused prefix `key`
  kRestore,
};
inline bool is_read(Verb verb) { return verb < Verb::kCreateBucket; }

struct NamedPart {
  uint32_t number = 0;
  std::string etag;
  std::string crc32 = {};
  std::string keyed_etag = {};  // the store's ETag for a part that is encrypted with SSE-C
};

struct Request {
  Verb verb = Verb::kGet;
  Interface via = Interface::kS3;
  Requester who = Requester::kRoot;
  std::string key = {};
  std::string id = {};  // identifies a version, an upload or a trash entry
  std::string source = {};
  std::string source_id = {};
  // Whether a missing or conflicting directory, which the model ignores, may cause a refusal.
  bool may_lack_path = false;

  // The bytes are make_bytes(content.length, content_number).
  Content content = {};
  uint64_t content_number = 0;
  std::string etag = {};  // the ETag that S3 defines for these bytes or parts
  bool checksum = false;  // the request carries a CRC32
  bool bad_digest = false;
  std::optional<uint64_t> length = {};  // the length of a ranged get or a truncation, or a quota
  uint32_t part = 0;
  std::vector<NamedPart> parts = {};

  std::string if_match = {};  // "*", or ETags with commas between them
  std::string if_none_match = {};
  // Further conditions of a deletion with `if_match`.
  std::optional<uint64_t> if_length = {};
  bool if_ancient = false;  // demands a date long before the run, which no object has

  std::optional<std::string> tag = {};  // the object's tag; a copy without it keeps the source's
  Acl acl = Acl::kPrivate;
  Retention retention = {};
  bool legal_hold = false;
  bool bypass = false;  // bypasses a governance retention

  Sse sse = Sse::kNone;  // the requested encryption, or the offered SSE-C key
  Sse source_sse = Sse::kNone;

  bool object_lock = false;
  // Turns on the request's setting: BucketOwnerEnforced; BlockPublicAcls and IgnorePublicAcls; or
  // the block of SSE-C.
  bool enables = false;
  Versioning versioning = Versioning::kNever;
  Policy policy = {};
  Lifecycle lifecycle = {};

  // Listing parameters; a page resumes after `after` and `id`. A quota applies to `prefix`.
  std::string prefix = {};
  std::string delimiter = {};
  std::string after = {};
  std::string token = {};  // a continuation token that stands for `after`
  uint32_t limit = 1000;
  bool overdue = false;  // every due lifecycle expiration must have happened by now
};

enum class Status : uint8_t {
  kUnknown,  // no answer, or one that leaves the outcome open
  kDone,
  kDenied,
  kNoSuchBucket,
  kNoSuchKey,
  kNoSuchVersion,
  kNoSuchUpload,
  kDeleteMarker,  // MethodNotAllowed: the version is a delete marker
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
  kPathRefused,  // REST and native commands only: a name is missing, or conflicts
  kOther,        // any other error; the model never accepts it
};

// A line of a listing: a version, an upload, a part, or a file in the trash.
struct ListingItem {
  std::string key;
  std::string id = {};
  std::string etag = {};
  uint64_t length = 0;
  bool marker = false;
  bool latest = false;
};

// The reply to a request. A field is absent if the interface does not report it.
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
  SseSet sses = {};  // the encryption, if reported; the model may allow several kinds
  std::vector<ListingItem> items = {};
  std::vector<std::string> prefixes = {};
  bool more = false;
  std::string token = {};  // the continuation token; not checked
  std::string text = {};   // the error message; not checked
};

struct Exchange {
  Request request;
  Answer answer = {};
  Instant began{};
  Instant ended = kNever;  // even a request of unknown outcome has no effect after this
  uint32_t client = 0;     // the object client's number; 0 for the checker
  bool open() const { return answer.status == Status::kUnknown; }
};
using BucketHistory = std::vector<Exchange>;

// Splits the value of `if_match` or `if_none_match`.
std::vector<std::string> etags_in(std::string_view condition);

std::string_view name_of(Requester who);
std::string_view name_of(Verb verb);
std::string_view name_of(Status status);
// Each overload returns one line of text for reports.
std::string describe(const Request& request);
std::string describe(const Answer& answer);
std::string describe(const Exchange& exchange);

}  // namespace dogfs::sim::model
