#include "core/proto/wire_writer.h"

#include "core/base/thread_work.h"

namespace dogfs::proto {

void WireWriter::text(int number, std::string_view bytes) {
  tag(number, WireType::kBytes);
  varint(bytes.size());
  if (bytes.size() > kSpareBytes) {
    const size_t needed = out_.size() + bytes.size() + kSpareBytes;
    if (needed > out_.capacity()) out_.reserve(needed);
    thread_work.copied_bytes += bytes.size();
  }
  out_ += bytes;
}

void WireWriter::put(WireType type, uint64_t raw) {
  if (type == WireType::kVarint) return varint(raw);
  const int width = type == WireType::kFixed64 ? 8 : 4;
  for (int i = 0; i < width; ++i) out_ += static_cast<char>(raw >> (8 * i));
}

void WireWriter::varint(uint64_t x) {
  for (; x >= 0x80; x >>= 7) out_ += static_cast<char>(x | 0x80);
  out_ += static_cast<char>(x);
}

size_t WireWriter::open(int number) {
  tag(number, WireType::kBytes);
  out_ += '\0';
  return out_.size();
}

void WireWriter::close(size_t start) {
  const size_t size = out_.size() - start;
  if (size < 0x80) {
    out_[start - 1] = static_cast<char>(size);
    return;
  }
  WireWriter length;
  length.varint(size);
  out_.replace(start - 1, 1, length.out_);
  thread_work.copied_bytes += size;
}

}  // namespace dogfs::proto
