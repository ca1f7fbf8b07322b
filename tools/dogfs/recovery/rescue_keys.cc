#include "tools/dogfs/recovery/rescue_keys.h"

#include <algorithm>
#include <fstream>
#include <iterator>

#include <nlohmann/json.hpp>

#include "core/encryption/data_keys.h"
#include "core/encryption/frames.h"
#include "core/encryption/given_up_keys.h"
#include "core/encryption/master_keys.h"
#include "core/encryption/ring_text.h"
#include "core/namespace/store/schema.h"
#include "nodes/client/procedures/recovery/export_lines.h"
#include "nodes/client/procedures/recovery/namespace_text.h"
#include "tools/dogfs/cli/system_error.h"

namespace dogfs::tool {
namespace {

namespace fs = std::filesystem;

std::string read_key_source(std::istream& in, uint64_t bytes) {
  std::string text(bytes, '\0');
  in.read(text.data(), static_cast<std::streamsize>(bytes));
  text.resize(static_cast<size_t>(in.gcount()));
  return text;
}

// Reads at most `stored` bytes. The file is whole if all frames are authentic, including a final
// frame.
DecryptedFile copy_frames(const crypto::Key& key, std::istream& in, uint64_t stored,
                          std::ostream& out) {
  DecryptedFile file;
  bool ended = false;
  for (uint64_t frame = 0; !ended; ++frame) {
    const Buffer sealed =
        Buffer::take(read_key_source(in, std::min(stored, metadata::kStoredFrameBytes)));
    if (sealed.size() <= metadata::kFrameTagBytes) break;
    stored -= sealed.size();
    auto plain = encryption::open_frames(key, {frame, false}, {&sealed, 1});
    if (!plain) {
      plain = encryption::open_frames(key, {frame, true}, {&sealed, 1});
      ended = plain.has_value();
    }
    file.whole = file.whole && plain.has_value();
    if (plain) ++file.authentic_frames;
    if (!plain) plain = MutableBuffer::zeroed(sealed.size() - metadata::kFrameTagBytes).freeze();
    out << plain->text();
    file.bytes += plain->size();
  }
  file.whole = file.whole && ended;
  return file;
}

// The offsets at which the magic bytes of a segment header occur.
std::vector<uint64_t> header_offsets(const fs::path& block) {
  constexpr std::string_view kMagic = encryption::SegmentHeader::kMagic;
  constexpr uint64_t kWindowBytes = uint64_t{1} << 20;
  std::vector<uint64_t> offsets;
  std::ifstream in(block, std::ios::binary);
  for (uint64_t begin = 0; in.seekg(static_cast<std::streamoff>(begin)); begin += kWindowBytes) {
    const std::string window = read_key_source(in, kWindowBytes + kMagic.size() - 1);
    for (size_t at = window.find(kMagic); at != std::string::npos; at = window.find(kMagic, at + 1))
      offsets.push_back(begin + at);
  }
  return offsets;
}

// Whether the file begins like JSON, in any encoding and after any byte order mark.
bool begins_as_json(std::string_view head) {
  constexpr std::string_view kLeading{"\0\xef\xbb\xbf\xfe\xff\r\n ", 9};
  const size_t first = head.find_first_not_of(kLeading);
  return first != std::string_view::npos && head[first] == '{';
}

std::optional<metadata::RingKey> ring_key_in(const std::string& text) {
  if (!text.contains("\"wrapped\"")) return std::nullopt;
  const auto line = nlohmann::json::parse(text, nullptr, false);
  if (!line.is_object() || !line.contains("kind") || line.at("kind") != "key") return std::nullopt;
  const auto row = procedures::row_from_json(line);
  if (!row) return std::nullopt;
  const auto key = metadata::decode<metadata::RingKey>(row->value);
  return key ? std::optional(*key) : std::nullopt;
}

// Reads the keys from a saved key ring or an export. A damaged export line loses only that key.
Result<std::vector<metadata::RingKey>> read_ring(std::istream& file) {
  constexpr uint64_t kRingReadBytes = uint64_t{4} << 20;  // larger than any saved key ring
  const std::string head = read_key_source(file, kRingReadBytes);
  if (!begins_as_json(head)) return encryption::parse_ring_text(head);
  std::vector<metadata::RingKey> ring;
  std::string ring_lines;  // a saved ring may have been appended to any file
  std::optional<Error> undecoded;
  procedures::ExportLines lines;
  for (lines.add(head); !lines.at_end();) {
    const auto line = lines.next();
    if (!line)
      undecoded = line.error();
    else if (!*line)
      lines.add(read_key_source(file, kRingReadBytes));
    else if ((*line)->starts_with("ring-key "))
      ring_lines += **line + '\n';
    else if (auto key = ring_key_in(**line))
      ring.push_back(*std::move(key));
  }
  if (!ring.empty()) return ring;
  if (ring_lines.empty() && undecoded) return fail(*undecoded);
  return encryption::parse_ring_text(ring_lines);
}

}  // namespace

Result<RescueKeys> RescueKeys::open(const std::string& ring_file, const MasterKeyLocation& master) {
  RescueKeys keys;
  if (ring_file.empty()) return keys;
  TRY(place, resolve_key_location(master));
  if (place.empty())
    return fail(Code::kInvalid, "--key-ring needs --master-key-file or --master-key-command");
  std::ifstream file(ring_file, std::ios::binary);
  if (!file) return fail_errno(errno, fmt::format("cannot read {}", ring_file));
  const auto ring = read_ring(file);
  if (!ring) return fail(ring.error().in(ring_file));
  TRY(text, read_master_keys(place));
  TRY(masters, encryption::MasterKeys::parse(text));
  for (const metadata::RingKey& row : *ring) {
    const auto key = masters.unwrap(encryption::row_before_abandonment(row));
    if (!key && encryption::is_given_up(row)) continue;
    if (!key) return fail(key.error().in(ring_file + " cannot be opened"));
    keys.ring_[row.id] = *key;
  }
  return keys;
}

std::optional<crypto::Key> RescueKeys::data_key(const metadata::KeyReference& key) const {
  const auto ring_key = ring_.find(key.ring_key);
  if (ring_key == ring_.end()) return std::nullopt;
  return encryption::data_key_of(ring_key->second, key);
}

Result<std::optional<DecryptedFile>> RescueKeys::decrypt_at(const fs::path& from, uint64_t offset,
                                                            const fs::path& into, bool packed) {
  std::ifstream in(from, std::ios::binary);
  in.seekg(static_cast<std::streamoff>(offset));
  const auto header = encryption::parse_header(read_key_source(in, metadata::kSegmentHeaderBytes));
  if (!header || (header->length > 0) != packed) return std::nullopt;
  DecryptedFile file;
  if (const auto key = data_key(header->key)) {
    const uint64_t stored = header->length == 0 ? UINT64_MAX
                                                : metadata::stored_bytes_of(header->length) -
                                                      metadata::kSegmentHeaderBytes;
    std::ofstream out(into, std::ios::binary);
    file = copy_frames(*key, in, stored, out);
    out.close();
    if (!out) return fail(Code::kIo, "{} cannot be written; is the disk full?", into.string());
    file.path = into;
    if (file.authentic_frames > 0) return file;
  }
  // Nothing could be decrypted, perhaps with another cluster's keys. Keep the ciphertext, not
  // zeros.
  std::error_code error;
  fs::remove(into, error);
  ++still_encrypted_;
  return std::nullopt;
}

Result<std::optional<DecryptedFile>> RescueKeys::decrypt_file(const fs::path& path) {
  TRY(file, decrypt_at(path, 0, path.string() + ".plain", false));
  if (!file) return std::nullopt;
  std::error_code error;
  fs::rename(file->path, path, error);
  if (error) return fail_errno(error.value(), path.string());
  file->path = path;
  return file;
}

Result<std::vector<DecryptedFile>> RescueKeys::decrypt_packed(const fs::path& block,
                                                              const fs::path& directory) {
  std::vector<DecryptedFile> files;
  for (const uint64_t offset : header_offsets(block)) {
    const std::string name = fmt::format("{}-{:010}", block.stem().string(), offset);
    TRY(file, decrypt_at(block, offset, directory / name, true));
    if (file) files.push_back(*std::move(file));
  }
  return files;
}

}  // namespace dogfs::tool
