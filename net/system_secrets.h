#pragma once
// The secrets of the real world: OpenSSL's generator for private values. Any thread may ask.
// A generator that cannot be seeded ends the program.

#include "core/env/secrets.h"

namespace dogfs::net {

Secrets& system_secrets();

}  // namespace dogfs::net
