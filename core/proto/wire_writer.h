#pragma once
// WireWriter: encodes a struct as protobuf, driven by its describe() method (README.md). A value
// for one message, used by one thread; it cannot fail. Fields go out in the order of the
// description, so equal values have equal bytes.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/buffer.h"
#include "core/base/sha256.h"
#include "core/proto/wire_number.h"

namespace dogfs::proto {

// The field number and name of one alternative of a variant.
struct WireField {
  int number = 0;
  std::string_view name;
};
template <class T>
inline constexpr WireField kFieldOf{};

class WireWriter {
 public:
  template <class T>
  static std::string bytes_of(const T& message) {
    WireWriter writer;
    writer.out_.reserve(kSpareBytes);
    writer.describe(message);
    return std::move(writer.out_);
  }
  // Like bytes_of(), but first measures the nested messages, so that no written byte is moved.
  template <class T>
  static std::string measured_bytes_of(const T& message) {
    WireWriter writer;
    writer.pass_ = Pass::kMeasure;
    writer.describe(message);
    writer.pass_ = Pass::kMeasured;
    writer.out_.reserve(writer.counted_);
    writer.describe(message);
    return std::move(writer.out_);
  }
  template <class T>
  static size_t size_of(const T& message) {
    WireWriter writer;
    writer.pass_ = Pass::kCount;
    writer.describe(message);
    return writer.counted_;
  }

  template <class T>
  void operator()(int number, std::string_view name, const T& value, size_t = 0) {
    if constexpr (WireNumeric<T>) {
      if (WireNumber<T>::raw(value) == 0) return;
    } else if constexpr (std::is_same_v<T, std::string>) {
      if (value.empty()) return;
    }
    always(number, name, value);
  }
  void operator()(int number, std::string_view, const Buffer& value, size_t) {
    if (!value.empty()) text(number, value.text());
  }
  template <class T>
  void operator()(int number, std::string_view name, const std::optional<T>& value, size_t = 0) {
    if (value) always(number, name, *value);
  }
  template <class T>
  void operator()(int number, std::string_view name, const std::vector<T>& list, size_t,
                  size_t = 0) {
    if constexpr (WireNumeric<T>) {
      if (list.empty()) return;
      const size_t start = open(number);
      for (const T& value : list) put(WireNumber<T>::kType, WireNumber<T>::raw(value));
      close(start);
    } else {
      for (const T& value : list) always(number, name, value);
    }
  }

  template <class T>
  void always(int number, std::string_view, const T& value, size_t = 0) {
    if constexpr (WireNumeric<T>) {
      tag(number, WireNumber<T>::kType);
      put(WireNumber<T>::kType, WireNumber<T>::raw(value));
    } else if constexpr (std::is_same_v<T, std::string>) {
      text(number, value);
    } else if constexpr (std::is_same_v<T, Sha256Digest>) {
      text(number, value.view());
    } else if constexpr (!std::is_same_v<T, std::monostate>) {
      const size_t start = open(number);
      describe(value);
      close(start);
    }
  }
  template <class T>
  void if_set(int number, std::string_view name, const T& value) {
    if (value != T()) always(number, name, value);
  }
  template <class T>
  void fixed(int number, std::string_view, T value) {
    if (value == 0) return;
    tag(number, WireFixed<T>::kType);
    put(WireFixed<T>::kType, value);
  }
  void fixed(int number, std::string_view, const std::vector<uint64_t>& list, size_t);
  template <class Enum>
  void any_value(int number, std::string_view name, Enum value) {
    (*this)(number, name, static_cast<uint32_t>(value));
  }
  void clipped(int number, std::string_view, std::string_view value, size_t most) {
    if (!value.empty()) text(number, value.substr(0, most));
  }
  void utf8(int number, std::string_view name, const std::string& value) {
    (*this)(number, name, value);
  }
  template <class Variant>
  void one_of(std::string_view name, const Variant& variant) {
    std::visit([&]<class T>(const T& value) { always(kFieldOf<T>.number, name, value); }, variant);
  }
  // Ranges as two lists, of their offsets and of their lengths.
  template <class Range>
  void ranges(int offsets, std::string_view offsets_name, int lengths,
              std::string_view lengths_name, const std::vector<Range>& list, size_t most) {
    std::vector<uint64_t> numbers;
    for (const Range& range : list) numbers.push_back(range.offset);
    (*this)(offsets, offsets_name, numbers, most);
    numbers.clear();
    for (const Range& range : list) numbers.push_back(range.length);
    (*this)(lengths, lengths_name, numbers, most);
  }
  // Writes a field with a fixed value, such as a format version. Readers refuse any other value.
  void constant(int number, std::string_view name, uint32_t value) { always(number, name, value); }

 private:
  // Spare capacity for the fields of a usual message, and for those that follow a long text.
  static constexpr size_t kSpareBytes = 128;
  // kCount and kMeasure write nothing. kMeasure fills `lengths_`, and kMeasured reads them.
  enum class Pass : uint8_t { kCount, kMeasure, kMeasured, kSingle };

  // describe() is not const because the reader uses it too. The writer changes no member.
  template <class T>
  void describe(const T& message) {
    const_cast<T&>(message).describe(*this);
  }
  void tag(int number, WireType type) {
    varint(static_cast<uint64_t>(number) << 3 | static_cast<uint64_t>(type));
  }
  void text(int number, std::string_view bytes);
  void put(WireType type, uint64_t raw);
  void varint(uint64_t x);
  // Begins a length-delimited field. Reserves one byte for the length, which usually suffices.
  size_t open(int number);
  void close(size_t start);

  std::string out_;
  Pass pass_ = Pass::kSingle;
  size_t counted_ = 0;
  std::vector<size_t> lengths_;  // lengths of the nested fields, in the order of writing
  size_t next_length_ = 0;
};

}  // namespace dogfs::proto
