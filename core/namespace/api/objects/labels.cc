#include "core/namespace/api/objects/labels.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

namespace dogfs::metadata {
namespace {

auto label_sort_key(const Label& label) {
  return std::pair<LabelKind, std::string_view>(label.kind, label.name);
}

}  // namespace

Versioning versioning_of(const Labels& bucket) {
  const auto state = find_label(bucket, LabelKind::kXattr, kVersioningLabel);
  if (!state) return Versioning::kNever;
  return *state == "Enabled" ? Versioning::kEnabled : Versioning::kSuspended;
}

std::optional<std::string> find_label(const Labels& labels, LabelKind kind, std::string_view name) {
  const auto found = std::ranges::find(labels, std::pair(kind, name), label_sort_key);
  if (found == labels.end()) return std::nullopt;
  return found->value;
}

bool has_label(const Labels& labels, std::string_view xattr) {
  return std::ranges::find(labels, std::pair(LabelKind::kXattr, xattr), label_sort_key) !=
         labels.end();
}

void set_label(Labels& labels, LabelKind kind, std::string_view name, std::string value) {
  erase_label(labels, kind, name);
  const auto behind = [&](const Label& label) {
    return label_sort_key(label) > std::pair(kind, name);
  };
  labels.insert(std::ranges::find_if(labels, behind), {kind, std::string(name), std::move(value)});
}

void erase_label(Labels& labels, LabelKind kind, std::string_view name) {
  std::erase_if(labels,
                [&](const Label& label) { return label.kind == kind && label.name == name; });
}

Labels sorted_labels(Labels labels) {
  std::map<std::pair<LabelKind, std::string>, std::string> sorted;
  for (Label& label : labels)
    sorted.insert_or_assign({label.kind, std::move(label.name)}, std::move(label.value));
  labels.clear();
  for (auto& [name, value] : sorted) labels.push_back({name.first, name.second, std::move(value)});
  return labels;
}

size_t bytes_of(const Labels& labels) {
  size_t bytes = 0;
  for (const Label& label : labels) bytes += label.name.size() + label.value.size();
  return bytes;
}

bool describes_content(const Label& label) {
  if (label.kind != LabelKind::kHeader) return false;
  return label.name == kEtagLabel || label.name == "content-md5" ||
         label.name.starts_with(kChecksumHeader);
}

// The ETag of an appended file encodes its length in the last twelve hex digits before the dash.
std::string etag_at_length(std::string etag, uint64_t length) {
  const std::string end = fmt::format("{:012x}-1", length);
  etag.resize(etag.size() - std::min(etag.size(), end.size()));
  return etag + end;
}

}  // namespace dogfs::metadata
