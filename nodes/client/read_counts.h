#pragma once
// ReadCounts, under the path that programs include.

#include "nodes/client/api/read_counts.h"
