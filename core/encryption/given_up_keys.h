#pragma once
// Encryption keys whose master key was declared lost. Such a key's row names the new master key but
// keeps its old wrapping, so it can be unwrapped if the lost key is found. Pure functions.
//
//   wrapped   "lost" | u64 fingerprint of the lost master key | the old wrapping

#include "core/namespace/api/encryption/ring_messages.h"

namespace dogfs::encryption {

bool is_given_up(const metadata::RingKey& row);
// Marks the key as abandoned, in a ring whose master key is `master`. It may be marked already.
metadata::RingKey abandoned_key_row(metadata::RingKey row, uint64_t master);
// Undoes abandoned_key_row(). Returns the row unchanged if its key was not abandoned.
metadata::RingKey row_before_abandonment(metadata::RingKey row);

}  // namespace dogfs::encryption
