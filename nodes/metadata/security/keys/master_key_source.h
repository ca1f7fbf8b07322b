#pragma once
// Where a metadata server gets its master keys: the text that core/encryption/master_keys.h reads.
// The program supplies a file, a credential or a command; the simulator supplies memory.

#include <functional>
#include <string>

#include "core/base/error.h"
#include "core/env/env.h"

namespace dogfs::nodes {

struct MasterKeySource {
  // Reads the master keys, one call at a time. It must end within seconds, and its errors must hold
  // no key. Empty if the server has no master key.
  std::function<Task<Result<std::string>>(Env&)> read;
  bool is_command = false;  // a key command may be slow or cost money, so it runs seldom
};

}  // namespace dogfs::nodes
