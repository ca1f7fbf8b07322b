#include "nodes/gateway/rest/files/zip_archive.h"

#include <algorithm>
#include <chrono>

namespace dogfs::nodes::rest {
namespace {

// Marker values of 16-bit and 32-bit fields: the real number is in a ZIP64 field.
constexpr uint64_t kBeyond16 = 0xffff;
constexpr uint64_t kBeyond32 = 0xffff'ffff;
constexpr uint64_t kPlainVersion = 20;
constexpr uint64_t kZip64Version = 45;
constexpr uint64_t kMadeOnUnix = 3 << 8;
constexpr uint64_t kDescriptorAndUtf8 = (1 << 3) | (1 << 11);

// Appends numbers, the least significant byte first.
class ZipRecord {
 public:
  ZipRecord& u8(uint64_t value) { return number(value, 1); }
  ZipRecord& u16(uint64_t value) { return number(std::min(value, kBeyond16), 2); }
  ZipRecord& u32(uint64_t value) { return number(std::min(value, kBeyond32), 4); }
  ZipRecord& u64(uint64_t value) { return number(value, 8); }
  ZipRecord& text(const std::string& bytes) {
    out_ += bytes;
    return *this;
  }
  std::string end() { return std::move(out_); }

 private:
  ZipRecord& number(uint64_t value, int bytes) {
    for (int i = 0; i < bytes; ++i) out_ += static_cast<char>(value >> (8 * i));
    return *this;
  }

  std::string out_;
};

bool needs_zip64(const ZipEntry& entry) {
  return entry.length >= kBeyond32 || entry.offset >= kBeyond32;
}

// The time and the date as MS-DOS had them, in UTC; APPNOTE 4.4.6.
uint64_t dos_time(int64_t seconds) {
  namespace chrono = std::chrono;
  constexpr int64_t kFirst = 315'532'800;   // the start of 1980
  constexpr int64_t kLast = 4'354'819'199;  // the end of 2107
  const chrono::sys_seconds time{chrono::seconds(std::clamp(seconds, kFirst, kLast))};
  const auto day = chrono::floor<chrono::days>(time);
  const chrono::year_month_day date(day);
  const auto of_day = static_cast<uint64_t>((time - day).count());
  const auto year = static_cast<uint64_t>(static_cast<int>(date.year()) - 1980);
  return (year << 25) | (unsigned{date.month()} << 21) | (unsigned{date.day()} << 16) |
         (of_day / 3600 << 11) | (of_day / 60 % 60 << 5) | (of_day % 60 / 2);
}

// The "extended timestamp", which unlike dos_time() means the same in every time zone.
std::string time_field(const ZipEntry& entry) {
  const auto seconds = static_cast<uint64_t>(std::max<int64_t>(entry.modified, 0));
  return ZipRecord().u16(0x5455).u16(5).u8(1).u32(seconds).end();
}

// The fields from "version needed" to the date, which APPNOTE 4.3.7 and 4.3.12 share.
std::string common_fields(const ZipEntry& entry) {
  return ZipRecord()
      .u16(needs_zip64(entry) ? kZip64Version : kPlainVersion)
      .u16(kDescriptorAndUtf8)
      .u16(0)  // compression method: stored
      .u32(dos_time(entry.modified))
      .end();
}

}  // namespace

// The local file header, APPNOTE 4.3.7.
std::string zip_header(const ZipEntry& entry) {
  std::string extra = time_field(entry);
  if (needs_zip64(entry)) extra += ZipRecord().u16(1).u16(16).u64(0).u64(0).end();
  const uint64_t length = needs_zip64(entry) ? kBeyond32 : 0;
  ZipRecord record;
  record.u32(0x04034b50).text(common_fields(entry)).u32(0).u32(length).u32(length);
  return record.u16(entry.name.size()).u16(extra.size()).text(entry.name).text(extra).end();
}

// The data descriptor, APPNOTE 4.3.9.
std::string zip_descriptor(const ZipEntry& entry) {
  ZipRecord record;
  record.u32(0x08074b50).u32(entry.crc);
  if (needs_zip64(entry)) return record.u64(entry.length).u64(entry.length).end();
  return record.u32(entry.length).u32(entry.length).end();
}

// The central directory header, APPNOTE 4.3.12.
std::string zip_directory_record(const ZipEntry& entry) {
  constexpr uint64_t kFileMode = 0100644;
  constexpr uint64_t kDirectoryMode = 040755;
  const bool large = needs_zip64(entry);
  std::string extra = time_field(entry);
  if (large)
    extra += ZipRecord().u16(1).u16(24).u64(entry.length).u64(entry.length).u64(entry.offset).end();
  const uint64_t length = large ? kBeyond32 : entry.length;
  ZipRecord record;
  record.u32(0x02014b50).u16(kMadeOnUnix | kZip64Version).text(common_fields(entry));
  record.u32(entry.crc).u32(length).u32(length).u16(entry.name.size()).u16(extra.size());
  record.u16(0).u16(0).u16(0);  // no comment, the first disk, not known to be text
  record.u32((entry.name.ends_with('/') ? kDirectoryMode : kFileMode) << 16);
  return record.u32(large ? kBeyond32 : entry.offset).text(entry.name).text(extra).end();
}

// The end of central directory records, APPNOTE 4.3.14 to 4.3.16.
std::string zip_end(const ZipDirectory& directory) {
  constexpr uint64_t kZip64EndBytes = 44;  // the record's length after its size field
  const auto [entries, offset, bytes] = directory;
  ZipRecord record;
  if (entries >= kBeyond16 || offset >= kBeyond32 || bytes >= kBeyond32) {
    record.u32(0x06064b50).u64(kZip64EndBytes).u16(kMadeOnUnix | kZip64Version).u16(kZip64Version);
    record.u32(0).u32(0).u64(entries).u64(entries).u64(bytes).u64(offset);
    record.u32(0x07064b50).u32(0).u64(offset + bytes).u32(1);
  }
  record.u32(0x06054b50).u16(0).u16(0).u16(entries).u16(entries);
  return record.u32(bytes).u32(offset).u16(0).end();
}

}  // namespace dogfs::nodes::rest
