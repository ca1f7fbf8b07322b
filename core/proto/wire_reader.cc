#include "core/proto/wire_reader.h"

#include "core/namespace/api/path.h"

namespace dogfs::proto {
namespace {

constexpr int kTypeBits = 3;
constexpr uint32_t kTypeMask = (1u << kTypeBits) - 1;
constexpr uint32_t kBeginGroup = 3;
constexpr uint32_t kEndGroup = 4;
constexpr size_t kTagBytesMax = 5;
constexpr size_t kVarintBytesMax = 10;
constexpr size_t kUsualOpenFields = 32;

uint32_t tag_of(int number, WireType type) {
  return static_cast<uint32_t>(number) << kTypeBits | static_cast<uint32_t>(type);
}

// Consumes fields from the front of the input. Each method returns false for malformed input, after
// which the scanner must not be used.
class Scanner {
 public:
  explicit Scanner(std::string_view in) : in_(in) {}

  bool at_end() const { return in_.empty(); }
  const char* at() const { return in_.data(); }

  // Bits beyond the 64th are dropped, as protobuf does.
  bool varint(uint64_t& out, size_t bytes_max = kVarintBytesMax) {
    out = 0;
    for (size_t i = 0; i < std::min(in_.size(), bytes_max); ++i) {
      const auto byte = static_cast<uint8_t>(in_[i]);
      out |= uint64_t{byte & 0x7fu} << (7 * i);
      if (byte >= 0x80) continue;
      in_.remove_prefix(i + 1);
      return true;
    }
    return false;
  }
  bool fixed(uint64_t& out, size_t width) {
    if (in_.size() < width) return false;
    out = 0;
    for (size_t i = 0; i < width; ++i) out |= uint64_t{static_cast<uint8_t>(in_[i])} << (8 * i);
    in_.remove_prefix(width);
    return true;
  }
  bool number(uint64_t& out, WireType type) {
    if (type == WireType::kVarint) return varint(out);
    return fixed(out, type == WireType::kFixed64 ? sizeof(uint64_t) : sizeof(uint32_t));
  }
  bool text(std::string_view& out) {
    uint64_t size = 0;
    if (!varint(size, kTagBytesMax) || size > in_.size()) return false;
    out = in_.substr(0, size);
    in_.remove_prefix(size);
    return true;
  }
  bool tag(uint32_t& out) {
    uint64_t raw = 0;
    if (!varint(raw, kTagBytesMax)) return false;
    out = static_cast<uint32_t>(raw);
    return out >> kTypeBits != 0;
  }
  // Skips the value of a field of any wire type.
  bool skip(uint32_t tag, int depth) {
    uint64_t number = 0;
    std::string_view bytes;
    switch (tag & kTypeMask) {
      case static_cast<uint32_t>(WireType::kVarint): return varint(number);
      case static_cast<uint32_t>(WireType::kFixed64): return fixed(number, sizeof(uint64_t));
      case static_cast<uint32_t>(WireType::kFixed32): return fixed(number, sizeof(uint32_t));
      case static_cast<uint32_t>(WireType::kBytes): return text(bytes);
      case kBeginGroup: return depth > 0 && skip_group(tag, depth - 1);
      default: return false;
    }
  }

 private:
  // Skips a field in protobuf's deprecated group encoding.
  bool skip_group(uint32_t begin, int depth) {
    for (uint32_t inner = 0; tag(inner);) {
      if ((inner & kTypeMask) == kEndGroup) return inner == ((begin & ~kTypeMask) | kEndGroup);
      if (!skip(inner, depth)) return false;
    }
    return false;
  }

  std::string_view in_;
};

}  // namespace

bool WireReader::begin() {
  entries_.reserve(kUsualOpenFields);
  if (bytes_.size() <= limits::kFrameMessageBytesMax) return open(bytes_);
  refuse_bytes();
  return false;
}

Result<> WireReader::call_result() const {
  if (!error_) return {};
  return fail(error_->is(Code::kUnsupported) ? *error_ : error_->as(Code::kInvalid));
}

void WireReader::operator()(int number, std::string_view name, Buffer& value, size_t most) {
  value = Buffer::take(checked_text(name, last_text(number).value_or(""), most));
}

void WireReader::utf8(int number, std::string_view, std::string& value) {
  for (size_t i = first_; i < entries_.size(); ++i)
    if (is_text(i, number) && !metadata::is_utf8(text_at(i))) refuse_bytes();
  value = last_text(number).value_or("");
}

bool WireReader::open(std::string_view part) {
  Scanner in(part);
  while (!in.at_end()) {
    uint32_t tag = 0;
    bool good = in.tag(tag);
    entries_.push_back({tag, static_cast<uint32_t>(in.at() - bytes_.data())});
    good = good && in.skip(tag, depth_);
    if (good) continue;
    refuse_bytes();
    return false;
  }
  return true;
}

void WireReader::refuse_bytes() {
  refuse({Code::kCorrupt, fmt::format("{} bytes are not {}", bytes_.size(), what_)});
}

bool WireReader::descend() {
  if (depth_ == 0) refuse({Code::kCorrupt, fmt::format("{} is nested too deeply", what_)});
  return depth_-- > 0;
}

void WireReader::refuse(Error error) {
  const bool malformed = error.is(Code::kCorrupt);
  if (structure_only_ && !malformed) return;
  // kUnsupported wins over an invalid value, which may be valid in a later build.
  const bool stays =
      error_ && !malformed && (!error.is(Code::kUnsupported) || error_->is(Code::kCorrupt));
  if (!stays) error_ = std::move(error);
}

void WireReader::refuse_number(std::string_view name, uint64_t raw) {
  refuse(
      {Code::kInvalid, fmt::format("{} with the {} {}, which does not exist", what_, name, raw)});
}

void WireReader::refuse_later() {
  refuse({Code::kUnsupported, fmt::format("{} that this build does not know", what_)});
}

void WireReader::constant(int number, std::string_view name, uint32_t value) {
  const auto found = static_cast<uint32_t>(last_number(number, WireType::kVarint).value_or(0));
  if (found == value) return;
  refuse({Code::kUnsupported,
          fmt::format("{} of {} {}, this build knows {}", what_, name, found, value)});
}

bool WireReader::checked_count(std::string_view name, size_t count, size_t most) {
  if (count <= most) return true;
  refuse({Code::kTooLarge,
          fmt::format("{} with {} {}, at most {} are allowed", what_, count, name, most)});
  return structure_only_;
}

std::string WireReader::checked_text(std::string_view name, std::string_view text, size_t most) {
  if (text.size() <= most) return std::string(text);
  refuse({Code::kTooLarge, fmt::format("{} with a {} of {} bytes, at most {} are allowed", what_,
                                       name, text.size(), most)});
  return {};
}

std::optional<Sha256Digest> WireReader::checked_digest(std::string_view name,
                                                       std::string_view bytes) {
  const auto digest = Sha256Digest::from_bytes(bytes);
  if (!digest) {
    refuse({Code::kInvalid, fmt::format("{} with a {} of {} bytes, it has {}", what_, name,
                                        bytes.size(), Sha256Digest::kBytes)});
  }
  return digest;
}

WireReader::Chosen WireReader::choose(std::span<const int> numbers) const {
  Chosen chosen;
  for (size_t i = first_; i < entries_.size(); ++i) {
    const auto number = static_cast<int>(entries_[i].tag >> kTypeBits);
    if (!is_text(i, number) || std::ranges::find(numbers, number) == numbers.end()) continue;
    if (number == chosen.number) continue;
    chosen = {.number = number, .from = i, .replaced = chosen.number != 0};
  }
  return chosen;
}

std::optional<uint64_t> WireReader::last_number(int number, WireType type) const {
  const uint32_t tag = tag_of(number, type);
  for (size_t i = entries_.size(); i-- > first_;) {
    if (entries_[i].tag != tag) continue;
    uint64_t raw = 0;
    Scanner(bytes_.substr(entries_[i].at)).number(raw, type);
    return raw;
  }
  return std::nullopt;
}

std::optional<std::string_view> WireReader::last_text(int number) const {
  for (size_t i = entries_.size(); i-- > first_;) {
    if (is_text(i, number)) return text_at(i);
  }
  return std::nullopt;
}

// Accepts packed and unpacked lists of numbers, as protobuf does.
std::vector<uint64_t> WireReader::numbers(int number, std::string_view name, WireType type,
                                          size_t most) {
  std::vector<uint64_t> out;
  size_t count = 0;
  for (size_t i = first_; i < entries_.size(); ++i) {
    const bool packed = is_text(i, number);
    if (!packed && entries_[i].tag != tag_of(number, type)) continue;
    if (packed && out.empty()) out.reserve(std::min(most, text_at(i).size() / sizeof(uint64_t)));
    Scanner in(packed ? text_at(i) : bytes_.substr(entries_[i].at));
    for (uint64_t raw = 0; !in.at_end();) {
      if (!in.number(raw, type)) {
        refuse_bytes();
        return {};
      }
      if (++count <= most) out.push_back(raw);
      if (!packed) break;
    }
  }
  if (!checked_count(name, count, most)) out.clear();
  return out;
}

size_t WireReader::count(int number) const {
  size_t count = 0;
  for (size_t i = first_; i < entries_.size(); ++i) count += is_text(i, number);
  return count;
}

bool WireReader::is_text(size_t entry, int number) const {
  return entries_[entry].tag == tag_of(number, WireType::kBytes);
}

std::string_view WireReader::text_at(size_t entry) const {
  std::string_view out;
  Scanner(bytes_.substr(entries_[entry].at)).text(out);
  return out;
}

}  // namespace dogfs::proto
