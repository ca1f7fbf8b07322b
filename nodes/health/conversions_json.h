#pragma once
// The running conversions as JSON. `dogfs admin conversions --json` and the REST API print the
// same object. Pure.

#include <nlohmann/json_fwd.hpp>

#include "core/namespace/api/operations/rewriting.h"

namespace dogfs::nodes {

nlohmann::json conversions_json(const metadata::ConversionListing& all);

}  // namespace dogfs::nodes
