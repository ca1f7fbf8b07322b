#pragma once
// SavedEntry: one entry of a directory in a backup or a snapshot. Backups store the fields of
// describe(), so those never change. A plain value.

#include <array>

#include "core/namespace/api/images/entry_image.h"

namespace dogfs::procedures {

// A blob is a chunk of a file's data, or some records of a directory. Its id is a keyed hash.
inline constexpr size_t kBlobIdBytes = 16;
using BlobId = std::array<char, kBlobIdBytes>;

struct SavedEntry {
  std::string name = {};
  uint64_t sequence = 0;  // not 0: a noncurrent version or a delete marker
  bool dormant = false;   // a directory that holds only noncurrent versions and delete markers
  metadata::EntryImage image = {};
  uint64_t contents = 0;           // names the file's bytes in the source cluster
  uint64_t link_group = 0;         // the same for all hard links of a file; 0: it has one name
  std::vector<BlobId> blobs = {};  // the file's data, or the directory's records
  // Of a snapshot's entry, as in ImageFound:
  metadata::FileHandle file = {};
  bool has_holes = false;
  std::optional<placement::Policy> policy = {};
  std::string fingerprint = {};

  void describe(auto& fields) {
    fields(1, "name", name, limits::kNameBytesMax);
    fields(2, "sequence", sequence);
    fields(3, "dormant", dormant);
    fields(4, "image", image);
    fields.fixed(5, "contents", contents);
    fields.fixed(6, "link_group", link_group);
  }
  // Whether the file of the source cluster still has these bytes. Ids recur after a repeated
  // import, so length and time must agree, too.
  bool has_bytes_of(const metadata::ImageFound& found) const {
    return contents == found.contents && image.length == found.image.length &&
           image.modified == found.image.modified;
  }
};

}  // namespace dogfs::procedures
