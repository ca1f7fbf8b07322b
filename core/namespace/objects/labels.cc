#include "core/namespace/objects/labels.h"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

namespace dogfs::metadata {
namespace {

auto order_of(const Label& label) {
  return std::pair<LabelKind, std::string_view>(label.kind, label.name);
}

}  // namespace

Versioning versioning_of(const Labels& bucket) {
  const auto state = find_label(bucket, LabelKind::kXattr, kVersioningLabel);
  if (!state) return Versioning::kNever;
  return *state == "Enabled" ? Versioning::kEnabled : Versioning::kSuspended;
}

std::optional<std::string> find_label(const Labels& labels, LabelKind kind, std::string_view name) {
  const auto found = std::ranges::find(labels, std::pair(kind, name), order_of);
  if (found == labels.end()) return std::nullopt;
  return found->value;
}

bool has_label(const Labels& labels, std::string_view xattr) {
  return std::ranges::find(labels, std::pair(LabelKind::kXattr, xattr), order_of) != labels.end();
}

void set_label(Labels& labels, LabelKind kind, std::string_view name, std::string value) {
  labels.push_back({kind, std::string(name), std::move(value)});
  labels = in_order(std::move(labels));
}

void erase_label(Labels& labels, LabelKind kind, std::string_view name) {
  std::erase_if(labels,
                [&](const Label& label) { return label.kind == kind && label.name == name; });
}

Labels in_order(Labels labels) {
  std::ranges::reverse(labels);
  std::ranges::stable_sort(labels, {}, order_of);
  labels.erase(std::ranges::unique(labels, {}, order_of).begin(), labels.end());
  return labels;
}

size_t bytes_of(const Labels& labels) {
  size_t bytes = 0;
  for (const Label& label : labels) bytes += label.name.size() + label.value.size();
  return bytes;
}

bool speaks_of_content(const Label& label) {
  if (label.kind != LabelKind::kHeader) return false;
  return label.name == kEtagLabel || label.name == "content-md5" ||
         label.name.starts_with(kChecksumHeader);
}

// The length is the last twelve digits before the dash.
std::string etag_at_length(std::string etag, uint64_t length) {
  const std::string end = fmt::format("{:012x}-1", length);
  etag.resize(etag.size() - std::min(etag.size(), end.size()));
  return etag + end;
}

}  // namespace dogfs::metadata
