#pragma once
// The names of the cluster's encryption keys, for the state machine and for clients. Pure
// functions, whose errors are written for the person who named the key.

#include <string_view>

#include "core/base/error.h"

namespace dogfs::metadata {

// Fails with kInvalid for an invalid name. The message states which names are allowed.
Result<> check_key_name(std::string_view name);
// kNotFound, with a message that gives the command to create the key.
std::unexpected<Error> no_such_key(std::string_view name);

}  // namespace dogfs::metadata
