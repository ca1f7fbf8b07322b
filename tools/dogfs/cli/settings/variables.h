#pragma once
// Options that may be given as environment variables: --some-thing is also DOGFS_SOME_THING.
// Scripts and service configurations rely on this set of options.

namespace CLI {
class App;
}

namespace dogfs::tool {

// Gives a variable to every option of servers, clusters and benchmarks. File commands get variables
// only for --cluster, --json and the options that had one in the first release, so that a service's
// DOGFS_NAME does not change what `dogfs find` looks for.
void name_variables(CLI::App& app);

// No variable turns a command that shows a setting into a command that changes it. This names the
// variables that the parsed command ignores for that reason.
void warn_of_variables_that_would_change(const CLI::App& command);

}  // namespace dogfs::tool
