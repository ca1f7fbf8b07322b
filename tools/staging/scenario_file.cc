#include "tools/staging/scenario_file.h"

#include <cerrno>
#include <fstream>
#include <system_error>

#include "sim/run/scenario/format/json_reader.h"
#include "sim/run/scenario/format/scenario_json.h"

namespace dogfs::tool {

Result<sim::Scenario> read_scenario(const std::string& file) {
  std::ifstream stream(file, std::ios::binary);
  if (!stream)
    return fail(Code::kNotFound, "{}: cannot be read: {}", file,
                std::generic_category().message(errno));
  std::string text(sim::kJsonBytesMax + 1, '\0');  // the extra byte detects an oversized file
  stream.read(text.data(), std::ssize(text));
  if (stream.bad())
    return fail(Code::kInvalid, "{}: cannot be read: {}", file,
                std::generic_category().message(errno));
  text.resize(static_cast<size_t>(stream.gcount()));
  return sim::parse_scenario(text, file);
}

}  // namespace dogfs::tool
