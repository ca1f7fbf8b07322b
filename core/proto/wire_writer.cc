#include "core/proto/wire_writer.h"

#include <bit>

#include "core/base/thread_work.h"

namespace dogfs::proto {

void WireWriter::fixed(int number, std::string_view, const std::vector<uint64_t>& list, size_t) {
  if (list.empty()) return;
  const size_t start = open(number);
  for (const uint64_t value : list) put(WireType::kFixed64, value);
  close(start);
}

void WireWriter::text(int number, std::string_view bytes) {
  tag(number, WireType::kBytes);
  varint(bytes.size());
  counted_ += bytes.size();
  if (pass_ <= Pass::kMeasure) return;
  if (pass_ == Pass::kSingle && bytes.size() > kSpareBytes) {
    const size_t needed = out_.size() + bytes.size() + kSpareBytes;
    if (needed > out_.capacity()) out_.reserve(needed);
    thread_work.copied_bytes += bytes.size();
  }
  out_ += bytes;
}

void WireWriter::put(WireType type, uint64_t raw) {
  if (type == WireType::kVarint) return varint(raw);
  const int width = type == WireType::kFixed64 ? 8 : 4;
  counted_ += width;
  if (pass_ <= Pass::kMeasure) return;
  for (int i = 0; i < width; ++i) out_ += static_cast<char>(raw >> (8 * i));
}

void WireWriter::varint(uint64_t x) {
  if (pass_ <= Pass::kMeasure) {
    counted_ += (std::bit_width(x | 1) + 6) / 7;
    return;
  }
  for (; x >= 0x80; x >>= 7) out_ += static_cast<char>(x | 0x80);
  out_ += static_cast<char>(x);
}

size_t WireWriter::open(int number) {
  tag(number, WireType::kBytes);
  if (pass_ == Pass::kCount) return counted_;
  if (pass_ == Pass::kMeasure) {
    if (lengths_.empty()) lengths_.reserve(16);
    lengths_.push_back(counted_);
    return lengths_.size() - 1;
  }
  varint(pass_ == Pass::kMeasured ? lengths_[next_length_++] : 0);
  return out_.size();
}

void WireWriter::close(size_t start) {
  if (pass_ == Pass::kMeasured) return;
  if (pass_ == Pass::kCount) return varint(counted_ - start);
  if (pass_ == Pass::kMeasure) {
    lengths_[start] = counted_ - lengths_[start];
    return varint(lengths_[start]);
  }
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
