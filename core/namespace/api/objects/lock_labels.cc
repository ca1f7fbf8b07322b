#include "core/namespace/api/objects/lock_labels.h"

#include <algorithm>
#include <array>
#include <charconv>

#include <fmt/format.h>

namespace dogfs::metadata {
namespace {

constexpr int64_t kLockNumberMax = int64_t{1} << 48;  // so that sums cannot overflow

std::string_view lock_label_value(const std::vector<Label>& labels, std::string_view name) {
  for (const Label& label : labels)
    if (label.kind == LabelKind::kXattr && label.name == name) return label.value;
  return {};
}

// The common format of a requested and a stored retention: a mode and three numbers.
struct RetentionFields {
  RetentionMode mode = RetentionMode::kNone;
  std::array<int64_t, 3> numbers{};
};

std::optional<RetentionFields> parse_retention_fields(std::string_view text) {
  const std::string_view mode = text.substr(0, text.find(' '));
  RetentionFields out{.mode = parse_retention_mode(mode)};
  if (mode != retention_mode_name(out.mode)) return std::nullopt;
  const char* at = text.data() + mode.size();
  const char* end = text.data() + text.size();
  for (int64_t& number : out.numbers) {
    if (at == end || *at != ' ') return std::nullopt;
    const auto read = std::from_chars(at + 1, end, number);
    if (read.ec != std::errc() || number < 0 || number > kLockNumberMax) return std::nullopt;
    at = read.ptr;
  }
  if (at != end) return std::nullopt;
  return out;
}

}  // namespace

std::string_view retention_mode_name(RetentionMode mode) {
  if (mode == RetentionMode::kNone) return "NONE";
  return mode == RetentionMode::kGovernance ? "GOVERNANCE" : "COMPLIANCE";
}

RetentionMode parse_retention_mode(std::string_view name) {
  for (const auto mode : {RetentionMode::kGovernance, RetentionMode::kCompliance})
    if (name == retention_mode_name(mode)) return mode;
  return RetentionMode::kNone;
}

Label RetentionRequest::label() const {
  return {LabelKind::kXattr, std::string(kRetainLabel),
          fmt::format("{} {} {} {:d}", retention_mode_name(mode), until, asked_at, bypass)};
}

// The clock has a fixed width, so that a later value cannot push a file's labels over their limit.
Label RetentionLabel::label() const {
  return {LabelKind::kXattr, std::string(kRetentionLabel),
          fmt::format("{} {} {:012} {:d}", retention_mode_name(mode), until, clock, released)};
}

std::optional<RetentionRequest> retention_request_of(const std::vector<Label>& labels) {
  constexpr int64_t kEndOfYear9999 = 253'402'300'799;
  const auto words = parse_retention_fields(lock_label_value(labels, kRetainLabel));
  if (!words || words->numbers[0] > kEndOfYear9999) return std::nullopt;
  const auto [until, asked_at, bypass] = words->numbers;
  return RetentionRequest{words->mode, until, asked_at, bypass != 0};
}

std::optional<RetentionLabel> retention_of(const std::vector<Label>& labels) {
  const auto words = parse_retention_fields(lock_label_value(labels, kRetentionLabel));
  if (!words) return std::nullopt;
  const auto [until, clock, released] = words->numbers;
  return RetentionLabel{words->mode, until, static_cast<uint64_t>(clock), released != 0};
}

bool has_legal_hold(const std::vector<Label>& labels) {
  return lock_label_value(labels, kLegalHoldLabel) == "ON";
}

bool counts_as_locked(const std::vector<Label>& labels) {
  const auto retention = retention_of(labels);
  return has_legal_hold(labels) || (retention && !retention->released);
}

bool is_lock_label(const Label& label) {
  return label.kind == LabelKind::kXattr &&
         (label.name == kLegalHoldLabel || label.name == kRetainLabel ||
          label.name == kRetentionLabel);
}

}  // namespace dogfs::metadata
