#pragma once
// Which metadata server holds which master keys. Each server is asked for itself, and reads its
// file or command again for the answer. One thread.

#include <optional>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/env/task.h"
#include "tools/dogfs/cli/context.h"

namespace dogfs::tool {

struct KeyHolder {
  std::string name;
  bool answers = false;
  std::vector<uint64_t> masters = {};  // fingerprints, the first key first
  std::string trouble = {};
};

Task<Result<std::vector<KeyHolder>>> ask_key_holders(Context context);

// kPrecondition unless all servers that answer have the same first key: the ring is about to be
// wrapped with it. `all`: they must all answer, too.
Task<Result<void>> check_first_master_key(Context context, bool all);

// For `dogfs status`: the leader cannot open the ring. It takes a second at most.
Task<std::optional<std::string>> missing_master_key_note(Context context);

// Creates a key of the ring. Before the first key it checks the servers. kExists.
Task<Result<void>> create_ring_key(Context context, std::string name);

}  // namespace dogfs::tool
