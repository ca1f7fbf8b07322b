#pragma once
// The precompiled header of the nodes and the targets built on them. It has the Env, the namespace
// and RPC. No source includes it.

#include "core/env/precompiled.h"
#include "core/namespace/api/precompiled.h"
#include "core/rpc/client.h"
#include "core/rpc/server.h"
