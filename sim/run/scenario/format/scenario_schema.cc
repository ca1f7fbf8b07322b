#include "sim/run/scenario/format/scenario_json.h"

namespace dogfs::sim {

std::string_view scenario_schema() {
  return
#include "sim/run/scenario/scenario_schema.inc"
      ;
}

}  // namespace dogfs::sim
