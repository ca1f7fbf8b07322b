#include "core/namespace/store/snapshots/shared_content.h"

#include "core/base/digest.h"
#include "core/namespace/store/row_coding.h"
#include "core/namespace/store/snapshots/row_history.h"
#include "core/namespace/store/stored_rows.h"

namespace dogfs::metadata {
namespace {

constexpr size_t kSharedContentBytesMin = 64;

std::string digest_in_place_of(std::string_view content) {
  Encoder out;
  out.u64(Digest().add(content).value());
  return std::move(out).take();
}

std::string as_text_of_row(std::string_view text) {
  Encoder out;
  put_text(out, text);
  return std::move(out).take();
}

// Edits the encoded row, since encoding it anew need not give the same bytes.
std::string with_other_content(std::string file, std::string_view from, std::string_view to) {
  const std::string old = as_text_of_row(from);
  if (const size_t at = file.rfind(old); at != std::string::npos)
    file.replace(at, old.size(), as_text_of_row(to));
  return file;
}

std::string sharable_content_of(std::string_view file) {
  return has_sharable_content(file) ? must_decode<FileRow>(file).content : std::string();
}

// The inline bytes of the version that follows the old row `old`.
std::string content_after(const BTreeView& rows, std::string_view old) {
  for (Cursor at = rows.seek(std::string(old) + '\0');
       at.valid() && key::is_same_old_key(old, at.key()); at.next())
    if (const auto row = must_decode<OldRow>(at.value()); !row.borrows.value)
      return sharable_content_of(row.value);
  return sharable_content_of(rows.find(key::old_key_of(old).key).value_or(""));
}

// The value to store for the whole old row `row`.
std::string borrowing_if_equal(const BTreeView& rows, std::string_view old, OldRow row) {
  const std::string content = sharable_content_of(row.value);
  if (content.size() < kSharedContentBytesMin || content != content_after(rows, old))
    return encode(row);
  const std::string digest = digest_in_place_of(content);
  std::string shorter = with_other_content(row.value, content, digest);
  // Another field may have the same bytes, or may have to agree with their count.
  if (const auto file = decode<FileRow>(shorter);
      !file || file->content != digest || with_other_content(shorter, digest, content) != row.value)
    return encode(row);
  row.value = std::move(shorter);
  row.borrows.value = true;
  return encode(row);
}

}  // namespace

// A move of bytes rewrites the old rows that have blocks, so only files without blocks share.
bool has_sharable_content(std::string_view file) { return !file.empty() && peek_only_inline(file); }

Result<OldRow> whole_old_row(const BTreeView& rows, const Cursor& at) {
  auto row = must_decode<OldRow>(at.value());
  if (!std::exchange(row.borrows.value, false)) return row;
  const std::string content = content_after(rows, at.key());
  const std::string digest = digest_in_place_of(content);
  if (digest != must_decode<FileRow>(row.value).content)
    return fail(Code::kCorrupt, "a file of a snapshot lacks the later row that has its bytes");
  row.value = with_other_content(std::move(row.value), digest, content);
  return row;
}

ContentSharing::ContentSharing(const BTreeView& rows, std::string key) : key_(std::move(key)) {
  const OldKey changed =
      key::tag_of(key_) == Tag::kOldRow ? key::old_key_of(key_) : OldKey{key_, UINT64_MAX};
  const SnapshotNumber number = previous_old_row(rows, changed.key, changed.number);
  if (number == 0) return;
  previous_key_ = key::old_row(changed.key, number);
  if (auto row = whole_old_row(rows, rows.seek(previous_key_))) previous_ = *std::move(row);
}

std::vector<std::pair<std::string, std::string>> ContentSharing::rewrites(
    const BTreeView& rows) const {
  std::vector<std::pair<std::string, std::string>> out;
  const auto settle = [&](const std::string& old, OldRow whole) {
    if (std::string value = borrowing_if_equal(rows, old, std::move(whole));
        rows.find(old) != value)
      out.emplace_back(old, std::move(value));
  };
  if (const auto own = key::tag_of(key_) == Tag::kOldRow ? rows.find(key_) : std::nullopt)
    settle(key_, must_decode<OldRow>(*own));
  if (previous_) settle(previous_key_, *previous_);
  return out;
}

}  // namespace dogfs::metadata
