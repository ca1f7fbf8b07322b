#pragma once
// get_further: fetches a file so that one that was cut off goes on the next time, behind what is
// surely on the disk of it (local_file.h).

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

// `local` as LocalSink::open_to_continue has it. kUnavailable: the file was changed meanwhile;
// kCorrupt: more of it was there than it has. Errors of a get.
Task<Result<void>> get_further(Env& env, nodes::Client& client, Output& output, std::string path,
                               std::string local, Throttle& throttle);

// The answer of every get of one file.
void show_got(Output& output, const std::string& path, const LocalSink& sink,
              const nodes::GetResult& read);

}  // namespace dogfs::tool
