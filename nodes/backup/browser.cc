#include "nodes/backup/browser.h"

#include <algorithm>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "core/namespace/api/snapshots/tree_snapshots.h"
#include "nodes/backup/entries.h"
#include "nodes/client/procedures/paths.h"

namespace dogfs::backup {

Browser::Browser(Repository& repository, BrowseOptions options)
    : repository_(repository),
      options_(std::move(options)),
      without_match_(repository.index().size()) {}

Task<Result<std::vector<Record>>> Browser::read(BlobId blob) {
  CO_TRY(bytes, co_await repository_.read(blob));
  co_return decode_records(bytes.text());
}

Task<Result<std::vector<Record>>> Browser::read_or_report(BlobId blob, std::string path) {
  auto records = co_await read(blob);
  if (records || !is_damage(records.error())) co_return records;
  ++reports_;
  options_.observer.fails(
      records.error().in(fmt::format("backup {}: the listing of {:?}", backup_number_, path)));
  co_return std::vector<Record>();
}

Task<Result<void>> Browser::collect(Record directory, Record wanted, std::string path,
                                    std::vector<Record>& into) {
  if (!directory.image.is_directory) co_return Result<void>();
  // All blobs before `first` end before the name. A damaged blob only makes the scan start earlier.
  size_t first = 0;
  for (size_t end = directory.blobs.size(); first < end;) {
    const size_t middle = first + (end - first) / 2;
    const auto records = co_await read(directory.blobs[middle]);
    if (!records && !is_damage(records.error())) co_return fail(records.error());
    if (records && !records->empty() && rank_of(records->back()) < rank_of(wanted))
      first = middle + 1;
    else
      end = middle;
  }
  Record last = wanted;
  last.sequence = std::min<uint64_t>(wanted.sequence, 1);
  for (const BlobId& blob : std::span(directory.blobs).subspan(first)) {
    CO_TRY(records, co_await read_or_report(blob, path));
    for (const Record& record : records) {
      if (rank_of(record) >= rank_of(wanted) && rank_of(record) <= rank_of(last))
        into.push_back(record);
      if (rank_of(record) >= rank_of(last)) co_return Result<void>();
    }
  }
  co_return Result<void>();
}

Task<Result<std::vector<Record>>> Browser::look_up(const Manifest* backup, std::string path) {
  if (!metadata::is_at_or_below(path, backup->path)) co_return std::vector<Record>();
  backup_number_ = backup->number;
  CO_TRY(names, saved_names(path));
  CO_TRY(top, saved_names(backup->path));
  std::vector<Record> found{backup->root};
  std::string above = backup->path;
  for (const std::string& name : std::span(names).subspan(top.size())) {
    std::vector<Record> forms{
        {.name = name}, {.name = name, .dormant = true}, {.name = name, .sequence = UINT64_MAX}};
    if (!options_.versions) forms.resize(1);
    const std::vector<Record> parents = std::exchange(found, {});
    for (const Record& parent : parents)
      for (const Record& form : forms) CO_TRY_VOID(co_await collect(parent, form, above, found));
    above = procedures::path_below(above, name);
  }
  co_return found;
}

Task<Result<void>> Browser::list(const Manifest* backup, std::string path, Record directory) {
  backup_number_ = backup->number;
  for (const BlobId& blob : directory.blobs) {
    const auto number = repository_.index().find(blob);
    if (number && without_match_[*number]) continue;
    const uint64_t earlier_reports = reports_;
    CO_TRY(records, co_await read_or_report(blob, path));
    for (Record& record : records) {
      if (is_history(record) && !options_.versions) break;
      const std::string below = procedures::path_below(path, record.name);
      if (options_.matches(record.name)) {
        ++reports_;
        options_.found(*backup, below, record);
      }
      if (options_.recursive && record.image.is_directory)
        CO_TRY_VOID(co_await list(backup, below, std::move(record)));
    }
    if (number) without_match_[*number] = reports_ == earlier_reports;
  }
  co_return Result<void>();
}

}  // namespace dogfs::backup
