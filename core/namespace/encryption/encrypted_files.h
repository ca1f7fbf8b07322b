#pragma once
// The rules for encrypted files: where plain bytes may not go, and what cuts, joins and reads make
// of segments. An empty plain file may go anywhere. Pure functions; only the row given is changed.

#include <optional>
#include <string_view>

#include "core/namespace/resolve.h"
#include "core/namespace/tables.h"

namespace dogfs::metadata {

// The answer to a put of plain bytes into an encrypted directory: kUnsupported. A client that can
// encrypt then asks for the directory's key.
std::unexpected<Error> plain_put_refused(std::string_view path);
bool is_plain_put_refusal(const Error& error);

// As far as its directories exist, and whatever else would refuse the put.
bool is_for_encrypted_directory(const Tables& tables, const PutInline& put);

// The bytes of a put as its file counts them.
struct PutBytes {
  uint64_t length = 0;
  std::vector<Segment> segments;
};
// kInvalid: no such key, or no segment has that size. plain_put_refused().
Result<PutBytes> bytes_of_put(const Tables& tables, const LayoutInForce& layout,
                              const std::optional<KeyReference>& key, uint64_t stored_bytes,
                              std::string_view path);

// The directory on the path that has this level, as LayoutLevels count it.
std::string_view directory_at_level(std::string_view path, uint32_t level);

// The answer to a copy or move of a plain file into an encrypted directory: kPrecondition.
std::unexpected<Error> plain_file_refused(std::string_view path);

// Each is kPrecondition if plain bytes would enter an encrypted directory.
Result<> check_encrypted_for(const LayoutInForce& layout, const FileRow& row,
                             std::string_view path);
Result<> check_encrypted_move(const Tables& tables, const Rename& operation, const Resolved& from,
                              const Resolved& to);
Result<> check_plain_appends(const LayoutInForce& layout, const FileRow& row,
                             std::string_view path);

// Adds the segments of a file whose bytes are about to be joined to `row`. kPrecondition: the two
// are not encrypted in the same way.
Result<> join_segments(FileRow& row, const FileRow& added);
// kTooLarge: the row would not fit a log entry.
Result<> check_segment_count(const FileRow& row);
// Cuts the segments to that plain length, and gives the stored length that goes with it.
uint64_t cut_segments(FileRow& row, uint64_t length);
// The invariant: the segments make up the stored bytes.
bool segments_fit(const FileRow& row);

std::optional<FileEncryption> encryption_of(const Tables& tables, const FileRow& row);

// Of an encrypted file: the stored bytes that hold a range of plain bytes.
PackedRange stored_range(const FileRow& row, PackedRange plain);
// Gives the location the segments of its content and blocks; of an empty file the first.
void add_segments(const FileRow& row, FileLocation& location);

}  // namespace dogfs::metadata
