#pragma once
// The public include path of ReadCounts. The definition is in api/, because the lower layers of the
// client need it, too.

#include "nodes/client/api/read_counts.h"
