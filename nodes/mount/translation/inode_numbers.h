#pragma once
// InodeNumbers: gives each id of the cluster its own st_ino below 2^53, since some programs keep
// that number in a double. Owned by the FileSystem; one thread.
//
//   | 0 | incarnation 4 bits | counter 32 bits | slot 16 bits |   if the id fits
//   | 1 | range 36 bits | the id's lowest 16 bits |               otherwise
//
// A range stands for the id's upper 48 bits. It is their hash, or the next free number, so the
// table has one entry for 65,536 ids.

#include <cstdint>
#include <map>

#include "core/base/ids.h"

namespace dogfs::mount {

class InodeNumbers {
 public:
  uint64_t of(InodeId id) const;

 private:
  mutable std::map<uint64_t, uint64_t> ranges_;  // maps a range to the id's upper 48 bits
};

}  // namespace dogfs::mount
