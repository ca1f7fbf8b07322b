#include "core/namespace/api/images/entry_image.h"

namespace dogfs::metadata {

uint64_t EntryImage::data_bytes() const {
  if (is_directory || type != FileType::kRegular) return 0;
  uint64_t bytes = customer_segments.empty() ? length : 0;
  for (const Segment& segment : customer_segments) bytes += segment.stored_bytes();
  for (const FileRange& hole : holes) bytes -= hole.length;
  return bytes;
}

size_t EntryImage::message_bytes() const {
  constexpr size_t kFixedBytes = 512;
  constexpr size_t kLabelBytes = 16;
  constexpr size_t kSegmentBytes = kKeySeedBytes + 32;
  size_t bytes = kFixedBytes + target.size() + attributes.protection.bytes() +
                 customer_segments.size() * kSegmentBytes;
  for (const Label& label : attributes.labels)
    bytes += kLabelBytes + label.name.size() + label.value.size();
  return bytes;
}

}  // namespace dogfs::metadata
