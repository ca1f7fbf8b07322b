#pragma once
// Precompiled for the programs, never included: the headers of the command line and of JSON beside
// what the nodes have.

#include <filesystem>
#include <thread>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "nodes/client/client.h"
#include "nodes/transport/precompiled.h"
