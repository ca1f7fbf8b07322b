#include "nodes/client/procedures/recovery/export_text.h"

#include <optional>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "core/namespace/recovery/import_plan.h"
#include "nodes/client/procedures/recovery/export_lines.h"
#include "nodes/client/procedures/recovery/namespace_text.h"

namespace dogfs::procedures {
namespace {

using nlohmann::json;

constexpr size_t kReadBytes = 1 << 20;
constexpr size_t kLineBytesMax = 16 << 20;  // enough for a file with the most blocks
constexpr size_t kBatchBytes = limits::kImportBytesMax / 8;  // a longer row is sent alone
constexpr size_t kBatchRows = limits::kImportRowsMax / 2;

// Writes lines as parts of the export come.
class TextSink final : public nodes::RowSink {
 public:
  TextSink(nodes::ByteSink& file, AmendHeader amend) : file_(file), amend_(std::move(amend)) {}
  Task<Result<void>> take(metadata::BeginImport settings,
                          std::vector<metadata::ImportedRow> rows) override {
    std::string text;
    if (!std::exchange(begun_, true)) {
      json header = export_header(settings);
      if (amend_) amend_(header);
      text = header.dump() + "\n";
    }
    for (const auto& row : rows) {
      CO_TRY(line, row_to_json(row));
      if (line.at("kind") == "key") master_key_ = line.at("master").get<std::string>();
      text += line.dump() + "\n";
    }
    if (text.empty()) co_return Result<void>();
    co_return co_await file_.write(Buffer::take(std::move(text)));
  }
  const std::string& master_key() const { return master_key_; }

 private:
  nodes::ByteSink& file_;
  const AmendHeader amend_;
  std::string master_key_;
  bool begun_ = false;
};

// Reads the export's lines, and tracks the line number.
class Lines {
 public:
  explicit Lines(nodes::ByteSource& file) : file_(file) {}
  // The next line as JSON; nothing at the end.
  Task<Result<std::optional<json>>> next() {
    while (!lines_.at_end()) {
      const auto line = lines_.next();
      if (!line) co_return fail(line.error().in(fmt::format("line {}", number_ + 1)));
      if (*line) {
        ++number_;
        if ((*line)->empty()) continue;
        json value = json::parse(**line, nullptr, false);
        if (value.is_object()) co_return std::optional<json>(std::move(value));
        co_return fail(Code::kInvalid, "line {} is not a JSON object", number_);
      }
      if (lines_.pending() > kLineBytesMax)
        co_return fail(Code::kTooLarge, "line {} has more than {} bytes", number_ + 1,
                       kLineBytesMax);
      CO_TRY(piece, co_await file_.read(kReadBytes));
      lines_.add(piece.text());
    }
    co_return std::optional<json>();
  }
  Error at_line(const Error& error) const { return error.in(fmt::format("line {}", number_)); }
  uint64_t number() const { return number_; }

 private:
  nodes::ByteSource& file_;
  ExportLines lines_;
  uint64_t number_ = 0;
};

// Collects rows and sends them, some at a time; to a partitioned cluster only when all are known.
// An error names the line that it is about.
class Importer {
 public:
  explicit Importer(nodes::Client& client) : client_(client) {}
  Task<Result<void>> begin(metadata::BeginImport settings) {
    CO_TRY(status, co_await client_.cluster_status());
    groups_ = std::move(status.groups);
    if (groups_.size() == 1) {
      CO_TRY_VOID(co_await client_.begin_import(settings));
    } else {
      CO_TRY(plan, metadata::ImportPlan::begin(status.settings, settings));
      plan_ = std::move(plan);
    }
    co_return Result<void>();
  }
  Task<Result<void>> add(metadata::ImportedRow row, uint64_t line) {
    if (plan_) {
      ++count_;
      const auto added = plan_->add(std::move(row));
      co_return added ? added : fail(added.error().in(fmt::format("line {}", line)));
    }
    const size_t size = row.key.size() + row.value.size();
    if (!rows_.empty() && (bytes_ + size > kBatchBytes || rows_.size() >= kBatchRows))
      CO_TRY_VOID(co_await send());
    bytes_ += size;
    rows_.push_back(std::move(row));
    lines_.push_back(line);
    co_return Result<void>();
  }
  Task<Result<void>> send() {
    if (rows_.empty()) co_return Result<void>();
    const auto sent = co_await client_.import_rows(rows_);
    if (!sent) co_return fail(co_await find_refused_row(sent.error()));
    count_ += rows_.size();
    bytes_ = 0;
    rows_.clear();
    lines_.clear();
    co_return Result<void>();
  }
  Task<Result<void>> finish(uint64_t stripe_names) {
    if (!plan_) {
      CO_TRY_VOID(co_await client_.finish_import(count_));
      co_return Result<void>();
    }
    CO_TRY(steps, std::move(*plan_).finish(groups_, stripe_names));
    co_return co_await client_.import_into_groups(std::move(steps));
  }
  uint64_t count() const { return count_; }

 private:
  // Rows that were refused together are sent one by one to find out which is wrong: this import has
  // failed in any case.
  Task<Error> find_refused_row(Error refusal) {
    if (!refusal.is(Code::kInvalid) && !refusal.is(Code::kCorrupt)) co_return refusal;
    for (size_t i = 0; i < rows_.size(); ++i) {
      const auto sent = co_await client_.import_rows({rows_[i]});
      if (!sent) co_return sent.error().in(fmt::format("line {}", lines_[i]));
    }
    co_return refusal.in(fmt::format("lines {} to {}", lines_.front(), lines_.back()));
  }

  nodes::Client& client_;
  std::vector<GroupId> groups_;
  std::optional<metadata::ImportPlan> plan_;
  std::vector<metadata::ImportedRow> rows_;
  std::vector<uint64_t> lines_;  // the line number of each row in rows_
  size_t bytes_ = 0;
  uint64_t count_ = 0;  // rows sent or planned so far
};

Task<Result<void>> import_lines(Lines& lines, Importer& importer) {
  for (;;) {
    CO_TRY(line, co_await lines.next());
    if (!line)
      co_return fail(Code::kInvalid,
                     "the export is cut short: its last line, which counts the rows, is missing");
    if (line->contains("end")) {
      CO_TRY_VOID(co_await importer.send());
      const auto rows = line->find("rows");
      if (rows != line->end() && *rows == importer.count()) co_return Result<void>();
      co_return fail(Code::kInvalid,
                     "the export is damaged: it has {} rows, and its last line says {}",
                     importer.count(), rows == line->end() ? "more" : rows->dump());
    }
    auto row = row_from_json(*line);
    if (!row) co_return fail(lines.at_line(row.error()));
    CO_TRY_VOID(co_await importer.add(*std::move(row), lines.number()));
  }
}

}  // namespace

Task<Result<ExportedText>> export_text(nodes::Client& client, nodes::ByteSink& file,
                                       AmendHeader amend, std::string snapshot) {
  TextSink sink(file, std::move(amend));
  CO_TRY(exported, co_await client.export_namespace(sink, std::move(snapshot)));
  const json end{{"end", true}, {"rows", exported.rows}};
  CO_TRY_VOID(co_await file.write(Buffer::take(end.dump() + "\n")));
  co_return ExportedText{exported.rows, sink.master_key()};
}

Task<Result<uint64_t>> import_text(nodes::Client& client, nodes::ByteSource& file,
                                   ImportOptions options) {
  Lines lines(file);
  CO_TRY(first, co_await lines.next());
  if (!first || !first->contains("dogfs_export"))
    co_return fail(Code::kInvalid,
                   "{} is not an export of a namespace: its first line is not the one that `dogfs "
                   "admin export` writes",
                   options.name);
  CO_TRY(settings, read_export_header(*first));
  if (options.check_header) CO_TRY_VOID(co_await options.check_header(*first));
  Importer importer(client);
  CO_TRY_VOID(co_await importer.begin(settings));
  CO_TRY_VOID(co_await import_lines(lines, importer));
  CO_TRY_VOID(co_await importer.finish(options.stripe_names));
  co_return importer.count();
}

}  // namespace dogfs::procedures
