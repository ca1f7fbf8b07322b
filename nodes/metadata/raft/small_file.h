#pragma once
// Small text files that a server keeps in its data directory, beside its log. They are always read
// and replaced whole.

#include <string>

#include "core/base/error.h"
#include "core/env/env.h"

namespace dogfs::nodes {

// Reads a file of at most 64 KiB. Errors: kNotFound, kIo.
Task<Result<std::string>> read_small_file(Env& env, std::string path);
// Atomic, and durable when it returns. Only one call at a time.
Task<Result<void>> replace_small_file(Env& env, std::string path, std::string text);

}  // namespace dogfs::nodes
