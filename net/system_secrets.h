#pragma once
// The source of key material outside the simulator: OpenSSL's private random generator. Any thread
// may ask. A generator that cannot be seeded ends the program.

#include "core/env/secrets.h"

namespace dogfs::net {

Secrets& system_secrets();

}  // namespace dogfs::net
