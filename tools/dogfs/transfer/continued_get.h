#pragma once
// get_further: a resumable download. After an interruption, the next run continues after the bytes
// that are known to be durable (local_file.h).

#include <string>

#include "core/base/error.h"
#include "core/env/task.h"
#include "nodes/client/client.h"

namespace dogfs {
class Env;
}

namespace dogfs::tool {

class LocalSink;
class Output;
class Throttle;

// Downloads a file, resuming any partial download. `local` is as for LocalSink::open_to_continue().
// kUnavailable: the file was changed meanwhile. kCorrupt: the partial download is longer than the
// file. Also the errors of a get.
Task<Result<void>> get_further(Env& env, nodes::Client& client, Output& output, std::string path,
                               std::string local, Throttle& throttle);

// Prints the result of a single-file get.
void show_got(Output& output, const std::string& path, const LocalSink& sink,
              const nodes::GetResult& read);

}  // namespace dogfs::tool
