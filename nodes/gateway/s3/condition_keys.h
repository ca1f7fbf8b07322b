#pragma once
// The values of the condition keys that a request supplies to access policies. A row of the table
// of operations names its keys; the key's name says where the value comes from. Plain functions.

#include <string_view>
#include <vector>

#include "nodes/gateway/s3/operations.h"

namespace dogfs::nodes::s3api {

// The policy condition keys that every request has: those of its connection and its signature.
AccessFacts request_facts(const S3Call& call);
// Returns request_facts() plus the condition keys that the operation supplies.
AccessFacts operation_facts(const S3Call& call);

// The names of the keys that operation_facts() can add to those of the connection.
std::vector<std::string_view> supplied_keys(const Operation& operation);

}  // namespace dogfs::nodes::s3api
