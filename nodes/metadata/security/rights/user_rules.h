#pragma once
// The rules for users: which actions of S3 each native operation and query needs. A request without
// a rule is refused. The state machine checks the file modes afterwards. These functions pass on
// the errors of the Authoriser.

#include <functional>

#include "nodes/metadata/security/rights/authoriser.h"

namespace dogfs::nodes::rights {

// Authorises the operation, and may rewrite it: a new file gets the owner that S3 would give it.
// kTooLarge: the client has to take a tree file by file.
Result<void> clear_operation(Authoriser& authoriser, metadata::Operation& operation);

// Computes a query's full answer. answer_user() removes what the user may not see.
using Answerer = std::function<metadata::QueryResponse()>;
metadata::QueryResponse answer_user(Authoriser& authoriser, const metadata::Query& query,
                                    const Answerer& answer);

}  // namespace dogfs::nodes::rights
