#pragma once
// `dogfs admin ok-to-stop`, for servers of both kinds. Metadata servers are checked by quorums and
// the master key, and chunk servers by their shards. It changes nothing; one thread.

#include <string>
#include <vector>

#include "nodes/client/group_admin.h"
#include "tools/dogfs/cli/context.h"

namespace dogfs::tool {

// `words`: names or ids of servers, "zone:NAME" or "machine:HOST". kPrecondition: stopping is
// unsafe now; kNotFound.
Task<Result<void>> answer_ok_to_stop(Context context, nodes::GroupAdmin& admin,
                                     std::vector<std::string> words);

}  // namespace dogfs::tool
