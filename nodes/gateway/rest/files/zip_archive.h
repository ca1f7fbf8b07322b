#pragma once
// The records of a ZIP archive whose files are stored uncompressed, after PKWARE's APPNOTE.TXT.
// Each file is its header, its bytes and its descriptor, so that the CRC can be computed while the
// bytes are sent. The directory's records and the end follow. ZIP64 is used where a number needs
// it. No record's length depends on a CRC. Pure.

#include <cstdint>
#include <string>

namespace dogfs::nodes::rest {

struct ZipEntry {
  std::string name;  // UTF-8, relative; that of a directory ends with a slash
  uint64_t length = 0;
  int64_t modified = 0;  // seconds since 1970
  uint64_t offset = 0;   // where the entry's header starts in the archive
  uint32_t crc = 0;
};

std::string zip_header(const ZipEntry& entry);
std::string zip_descriptor(const ZipEntry& entry);
std::string zip_directory_record(const ZipEntry& entry);

struct ZipDirectory {
  uint64_t entries = 0;
  uint64_t offset = 0;
  uint64_t bytes = 0;
};
std::string zip_end(const ZipDirectory& directory);

}  // namespace dogfs::nodes::rest
