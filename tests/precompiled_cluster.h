#pragma once
// The precompiled header of the tests that run whole clusters.
// No source includes it; tools/cmake/precompiled.cmake says which targets use it.

#include "nodes/client/precompiled.h"
#include "sim/run/cluster/cluster.h"

#include "tests/precompiled.h"
