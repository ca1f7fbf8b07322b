#pragma once
// Precompiled for the nodes and what is built on them, never included by code: the Env, the
// namespace and calls.

#include "core/env/precompiled.h"
#include "core/namespace/api/precompiled.h"
#include "core/rpc/client.h"
#include "core/rpc/server.h"
