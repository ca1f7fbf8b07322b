#pragma once
// The rules for encrypted files: where plaintext may not be stored, and how truncation,
// concatenation and reads treat a file's encrypted segments. An empty plain file may go anywhere.
// Pure functions; only the row given is changed.

#include <optional>
#include <string_view>

#include "core/namespace/api/encryption/plain_refusals.h"
#include "core/namespace/rules/tree/resolve.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Whether the existing directories of the put's path demand encryption. Checks nothing else.
bool is_for_encrypted_directory(const Tables& tables, const PutInline& put);

// The plaintext length and the encrypted segments of the data of a put.
struct PutBytes {
  uint64_t length = 0;
  std::vector<Segment> segments;
};
// kInvalid: the key does not exist, or no encrypted segment can have that size. Plaintext for an
// encrypted directory fails with unencrypted_put_error().
Result<PutBytes> bytes_of_put(const Tables& tables, const LayoutInForce& layout,
                              const std::optional<KeyReference>& key, uint64_t stored_bytes,
                              std::string_view path);

// These checks fail with kPrecondition if plaintext would enter an encrypted directory.
Result<> check_encrypted_for(const LayoutInForce& layout, const FileRow& row,
                             std::string_view path);
Result<> check_encrypted_move(const Tables& tables, const Rename& operation, const Resolved& from,
                              const Resolved& to);
Result<> check_plain_appends(const LayoutInForce& layout, const FileRow& row,
                             std::string_view path);

// Adds the segments of a file whose bytes are about to be joined to `row`. kPrecondition: the two
// are not encrypted in the same way.
Result<> join_segments(FileRow& row, const FileRow& added);
// Fails with kTooLarge if the file has too many encrypted segments for one log entry.
Result<> check_segment_count(const FileRow& row);
// Truncates the file's segments to this plaintext length. Returns the matching stored length.
uint64_t truncate_segments(FileRow& row, uint64_t length);
// Whether the file's encrypted segments add up to its stored bytes, as they always must.
bool segments_match_length(const FileRow& row);

std::optional<FileEncryption> encryption_of(const Tables& tables, const FileRow& row);

// Maps a plaintext range of an encrypted file to the stored range that holds it.
PackedRange stored_range(const FileRow& row, PackedRange plain);
// Adds the segments that decrypt the location's content and blocks. An empty file gives its first
// segment.
void add_segments(const FileRow& row, FileLocation& location);

}  // namespace dogfs::metadata
