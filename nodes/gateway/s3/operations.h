#pragma once
// The one table of S3's operations. A row says how a request names the operation, which parameters
// and headers it understands (core/s3/known_parameters.h), which rights it needs, and which
// condition keys it supplies. Any other request is refused before it changes anything. Plain
// values.

#include <array>
#include <span>
#include <string_view>

#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes::s3api {

enum class OperationTarget : uint8_t { kService, kBucket, kObject };

// What an action is checked against.
enum class ActionSubject : uint8_t {
  kNamed,     // the bucket, object or version that the request names
  kNew,       // the object that the request makes
  kSource,    // the source of a copy
  kAccount,   // no bucket; only the caller's own policies count
  kGoverned,  // the named version, if it has a governance retention
  kShown,     // as kNamed, but a refusal only keeps a header out of the answer
};

struct RequiredRight {
  // For a request that names a version, Access checks the action for versions in its place.
  std::string_view action;
  ActionSubject subject = ActionSubject::kNamed;
  bool (*needed)(const S3Call& call) = nullptr;  // null: the right is always needed
};

// One S3 operation. Its lists are space-separated, and come in parts that operations can share.
struct Operation {
  std::string_view name;
  OperationTarget target;
  std::string_view method;
  std::string_view selector;  // the query parameter that names the operation, if there is any
  Task<Done> (*handler)(S3Call& call);
  std::array<RequiredRight, 8> rights =
      {};  // the first action also names the request in logs and metrics
  std::array<std::string_view, 4> keys = {};  // extra condition keys (condition_keys.h)
  // NOLINTNEXTLINE(readability-redundant-member-init): rows may leave the member out
  std::string_view parameters = {};
  std::array<std::string_view, 4> headers = {};
  bool (*applies)(const S3Call& call) = nullptr;  // if set, a header must also select the operation
  bool signed_request = true;  // false: the handler authenticates the caller itself
};

std::span<const Operation> operations();

// The action that names the operation in logs and metrics.
std::string logged_action(const Operation& operation, bool of_version);

// Null: S3 has no such operation, or the gateway lacks it.
const Operation* find_operation(const S3Call& call);
// Removes from `call.query` the parameters that a read or an upload ignores, so that no handler
// and no policy sees them. False: there were none.
bool drop_foreign_parameters(S3Call& call);
// kNotImplemented, naming the operation, parameter or header that is not supported.
Done check_understood(const S3Call& call);

}  // namespace dogfs::nodes::s3api
