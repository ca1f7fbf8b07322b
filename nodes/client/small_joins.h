#pragma once
// Concatenation of small files, of which the rewriter may have moved some to chunk servers. The
// sources are put again in the form of the target. Each put keeps the bytes, so a cut loses none.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "nodes/client/client.h"

namespace dogfs::nodes {

// Succeeds if the concatenation is worth another attempt. Gives `refusal` back if it has another
// cause, or if the files are not small.
Task<Result<void>> prepare_small_join(Client& client, std::string path,
                                      std::vector<std::string> sources, std::optional<uint64_t> at,
                                      Error refusal);

}  // namespace dogfs::nodes
