#include "core/namespace/store/label_coding.h"

#include <array>
#include <optional>

#include "core/namespace/api/objects/labels.h"
#include "core/namespace/store/row_coding.h"

namespace dogfs::metadata {
namespace {

enum class ValueForm : uint8_t {
  kText,
  kConstant,
  kHex,         // a fixed number of bytes, in lower-case hexadecimal
  kBase64,      // a fixed number of bytes, in padded base64
  kPrivateAcl,  // an owner-only S3 ACL: "ID FULL_CONTROL=ID"
};

struct WellKnownLabel {
  LabelKind kind;
  std::string_view name;
  ValueForm form;
  size_t bytes = 0;
  // NOLINTNEXTLINE(readability-redundant-member-init): rows may leave the member out
  std::string_view constant = {};
};

constexpr std::string_view kContentType = "content-type";
constexpr std::string_view kFullControl = " FULL_CONTROL=";
constexpr size_t kUserIdBytes = 8;

// A stored format: the code of a label is its position plus one, and 0 is any other label. The
// first entry that fits counts. Entries are added only at the end, under a new cluster version.
constexpr std::array kUsualLabels = {
    WellKnownLabel{LabelKind::kHeader, kEtagLabel, ValueForm::kHex, 16},
    WellKnownLabel{LabelKind::kHeader, kEtagLabel, ValueForm::kText},
    WellKnownLabel{LabelKind::kHeader, "x-amz-checksum-crc32", ValueForm::kBase64, 4},
    WellKnownLabel{LabelKind::kHeader, "x-amz-checksum-crc32c", ValueForm::kBase64, 4},
    WellKnownLabel{LabelKind::kHeader, "x-amz-checksum-crc64nvme", ValueForm::kBase64, 8},
    WellKnownLabel{LabelKind::kHeader, "x-amz-checksum-sha1", ValueForm::kBase64, 20},
    WellKnownLabel{LabelKind::kHeader, "x-amz-checksum-sha256", ValueForm::kBase64, 32},
    WellKnownLabel{LabelKind::kHeader, kContentType, ValueForm::kConstant, 0,
                   "application/octet-stream"},
    WellKnownLabel{LabelKind::kHeader, kContentType, ValueForm::kConstant, 0,
                   "binary/octet-stream"},
    WellKnownLabel{LabelKind::kHeader, kContentType, ValueForm::kConstant, 0, "application/json"},
    WellKnownLabel{LabelKind::kHeader, kContentType, ValueForm::kConstant, 0, "text/plain"},
    WellKnownLabel{LabelKind::kHeader, kContentType, ValueForm::kConstant, 0, "image/jpeg"},
    WellKnownLabel{LabelKind::kHeader, kContentType, ValueForm::kConstant, 0, "image/png"},
    WellKnownLabel{LabelKind::kHeader, kContentType, ValueForm::kText},
    WellKnownLabel{LabelKind::kXattr, kVersionLabel, ValueForm::kHex, 8},
    WellKnownLabel{LabelKind::kXattr, kVersionLabel, ValueForm::kHex, 16},
    WellKnownLabel{LabelKind::kXattr, kMarkerLabel, ValueForm::kConstant},
    WellKnownLabel{LabelKind::kXattr, kUploadLabel, ValueForm::kHex, 16},
    WellKnownLabel{LabelKind::kXattr, kPartsLabel, ValueForm::kText},
    WellKnownLabel{LabelKind::kXattr, kAclLabel, ValueForm::kPrivateAcl},
    WellKnownLabel{LabelKind::kXattr, kAclLabel, ValueForm::kText},
    WellKnownLabel{LabelKind::kXattr, "s3.retention", ValueForm::kText}};

struct Alphabet {
  std::string_view digits;
  unsigned bits = 0;  // bits per digit
  size_t group = 0;   // "=" pads the text to a multiple of this many digits
};
constexpr Alphabet kHexDigits{"0123456789abcdef", 4, 1};
constexpr Alphabet kBase64Digits{"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/",
                                 6, 4};

std::string encode_with_alphabet(std::string_view bytes, const Alphabet& alphabet) {
  const size_t mask = alphabet.digits.size() - 1;
  std::string out;
  size_t held = 0;
  unsigned bits = 0;
  for (const char byte : bytes) {
    held = held << 8 | static_cast<uint8_t>(byte);
    for (bits += 8; bits >= alphabet.bits;) {
      bits -= alphabet.bits;
      out += alphabet.digits[held >> bits & mask];
    }
  }
  if (bits > 0) out += alphabet.digits[held << (alphabet.bits - bits) & mask];
  while (out.size() % alphabet.group != 0) out += '=';
  return out;
}

// Decodes `count` bytes. Returns nothing unless the text is exactly their canonical encoding.
std::optional<std::string> decode_with_alphabet(std::string_view text, const Alphabet& alphabet,
                                                size_t count) {
  std::string out;
  size_t held = 0;
  unsigned bits = 0;
  for (size_t i = 0; i < text.size() && out.size() < count; ++i) {
    held = held << alphabet.bits | alphabet.digits.find(text[i]);
    bits += alphabet.bits;
    if (bits < 8) continue;
    bits -= 8;
    out += static_cast<char>(held >> bits);
  }
  if (out.size() != count || encode_with_alphabet(out, alphabet) != text) return std::nullopt;
  return out;
}

std::string private_acl_text(std::string_view user, std::string_view id_bytes) {
  const std::string id = fmt::format("{}.{}", user, encode_with_alphabet(id_bytes, kHexDigits));
  return fmt::format("{}{}{}", id, kFullControl, id);
}

std::optional<std::string> packed_private_acl(std::string_view text) {
  const std::string_view id = text.substr(0, text.find(' '));
  const size_t dot = id.rfind('.');
  if (dot > limits::kUserNameBytesMax) return std::nullopt;  // also if there is no dot
  const auto bytes = decode_with_alphabet(id.substr(dot + 1), kHexDigits, kUserIdBytes);
  if (!bytes || private_acl_text(id.substr(0, dot), *bytes) != text) return std::nullopt;
  Encoder out;
  put_text(out, id.substr(0, dot));
  return std::move(out.raw(*bytes)).take();
}

// Returns nothing if the value does not have the label's usual form.
std::optional<std::string> packed_value(const WellKnownLabel& usual, std::string_view value) {
  switch (usual.form) {
    case ValueForm::kConstant: return value == usual.constant ? std::optional("") : std::nullopt;
    case ValueForm::kHex: return decode_with_alphabet(value, kHexDigits, usual.bytes);
    case ValueForm::kBase64: return decode_with_alphabet(value, kBase64Digits, usual.bytes);
    case ValueForm::kPrivateAcl: return packed_private_acl(value);
    case ValueForm::kText: break;
  }
  Encoder out;
  put_text(out, value);
  return std::move(out).take();
}

std::string read_value(const WellKnownLabel& usual, RowReader& in) {
  switch (usual.form) {
    case ValueForm::kConstant: return std::string(usual.constant);
    case ValueForm::kHex: return encode_with_alphabet(in.plain().raw(usual.bytes), kHexDigits);
    case ValueForm::kBase64:
      return encode_with_alphabet(in.plain().raw(usual.bytes), kBase64Digits);
    case ValueForm::kText: return in.text(0, limits::kObjectLabelsBytesMax);
    case ValueForm::kPrivateAcl: break;
  }
  const std::string user = in.text(0, limits::kUserNameBytesMax);
  return private_acl_text(user, in.plain().raw(kUserIdBytes));
}

}  // namespace

void put_compact_label(Encoder& out, const Label& label) {
  for (size_t i = 0; i < kUsualLabels.size(); ++i) {
    const WellKnownLabel& usual = kUsualLabels[i];
    if (usual.kind != label.kind || usual.name != label.name) continue;
    if (const auto value = packed_value(usual, label.value)) {
      out.u8(static_cast<uint8_t>(i + 1)).raw(*value);
      return;
    }
  }
  put_label(out.u8(0), label);
}

Label read_compact_label(RowReader& in) {
  const uint8_t code = in.plain().u8();
  if (code > kUsualLabels.size()) in.refuse();
  if (code == 0 || code > kUsualLabels.size()) return in.label();
  const WellKnownLabel& usual = kUsualLabels[code - 1];
  return {usual.kind, std::string(usual.name), read_value(usual, in)};
}

}  // namespace dogfs::metadata
