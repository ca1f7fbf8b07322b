#pragma once
// Authenticates a request to the REST API by a token, by the console's cookie, or by a signature.
// Nothing is kept between requests (auth/session.h). A plain coroutine; the handlers for logging in
// and out are beside it.

#include "nodes/gateway/rest/rest_call.h"

namespace dogfs::nodes::rest {

// Sets the caller and the session of `call`. kDenied, with the status 401; kUnavailable: the users
// could not be read, which says nothing of the caller.
Task<Result<void>> authenticate(RestCall& call);

}  // namespace dogfs::nodes::rest
