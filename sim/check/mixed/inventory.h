#pragma once
// Inventory: the files and versions of some buckets at one moment, decoded from the rows of the
// metadata. It uses none of the product's queries, counters or rules. Pure.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"

namespace dogfs::metadata {
class Tables;
}

namespace dogfs::sim::mixed {

// The number of server losses tolerated by a file that has no bytes on chunk servers.
inline constexpr uint32_t kAnyLosses = UINT32_MAX;
inline constexpr std::string_view kUnversioned = "null";

// One name of a file, or one noncurrent version.
struct InventoryItem {
  std::string path;
  std::string version = std::string(kUnversioned);
  bool noncurrent = false;
  InodeId file = {};  // the same for all hard links
  bool linked = false;
  uint64_t length = 0;
  bool appending = false;  // `length` excludes a block that is still being appended to
  WallTime modified = {};
  std::string owner = {};
  std::optional<uint16_t> mode = {};
  uint32_t losses = kAnyLosses;  // chunk server losses that the weakest block tolerates
  uint64_t plain_bytes = 0;
  uint64_t plain_zeros = 0;  // the zeros among those bytes, if the file is inline and wholly plain
  bool retained = false;
  bool operator==(const InventoryItem&) const = default;
};

struct Inventory {
  std::vector<InventoryItem> items;  // without delete markers
  std::vector<InventoryItem> trash =
      {};                           // files removed from these buckets, with their trash paths
  uint64_t removed_open_bytes = 0;  // of removed files on which a mount still holds a lease

  // These lookups return null if there is no such item.
  const InventoryItem* current(std::string_view path) const;
  const InventoryItem* current(InodeId file) const;
  const InventoryItem* version(std::string_view path, std::string_view id) const;
  const InventoryItem* in_trash(InodeId file) const;
  // Sums the lengths of files with one name or, if `linked`, of each name of hard-linked files.
  uint64_t bytes_below(std::string_view directory, bool linked) const;
  bool operator==(const Inventory&) const = default;
};

using GroupTables = std::vector<const metadata::Tables*>;

// `buckets` are paths, such as "/photos".
Inventory take_inventory(const GroupTables& groups, std::span<const std::string> buckets);

bool is_in_bucket(std::string_view path);
bool is_below(std::string_view path, std::string_view directory);
std::string directory_of(std::string_view path);
std::string bucket_of(std::string_view path);

}  // namespace dogfs::sim::mixed
