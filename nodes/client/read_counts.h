#pragma once
// ReadCounts, under the path that programs include. The lower layers of the client need the
// definitions, too, so those are in api/.

#include "nodes/client/api/read_counts.h"
