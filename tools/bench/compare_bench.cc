#include "tools/bench/compare_bench.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <map>
#include <string_view>
#include <system_error>
#include <utility>

#include <nlohmann/json.hpp>
#include <unistd.h>

#include "tools/bench/timed_command.h"
#include "tools/bench/timed_work.h"
#include "tools/bench/workplace.h"
#include "tools/dogfs/cli/companion.h"
#include "tools/dogfs/cli/held_signals.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/text/table.h"

namespace dogfs::tool {
namespace {

// The JSON keys that tell the rows of a benchmark apart. Other numbers are its figures.
constexpr auto kRowKeys = std::to_array<std::string_view>(
    {"part", "system", "network", "row", "tree", "work", "operation", "how", "condition",
     "protection", "unit", "bytes", "bytes_each", "clients", "threads", "in_flight", "servers",
     "groups", "yardstick_groups"});

using FigureName = std::pair<std::string, std::string>;          // the row and the JSON key
using FiguresOfRun = std::map<FigureName, std::vector<double>>;  // a value for each round

// One figure, with a value for each pair of runs.
struct PairedFigure {
  std::vector<double> own;
  std::vector<double> other;
  std::vector<double> ratios;
};
using PairedFigures = std::map<FigureName, PairedFigure>;

Result<std::string> find_other_build(std::filesystem::path path) {
  std::error_code ignored;
  if (std::filesystem::is_directory(path, ignored)) path /= "dogfs";
  if (::access(path.c_str(), X_OK) == 0) return std::filesystem::absolute(path).string();
  return fail(Code::kNotFound, "{} is not a program; name the dogfs of the other build",
              path.string());
}

std::string name_of_row(const nlohmann::json& row) {
  std::string name;
  for (const std::string_view key : kRowKeys) {
    const auto value = row.find(key);
    if (value == row.end()) continue;
    if (!name.empty()) name += ' ';
    name +=
        value->is_string() ? value->get<std::string>() : fmt::format("{}={}", key, value->dump());
  }
  return name;
}

// The log also has the run's warnings, which are not JSON.
FiguresOfRun read_figures_of_run(const std::filesystem::path& log) {
  FiguresOfRun figures;
  std::ifstream in(log);
  for (std::string line; std::getline(in, line);) {
    const auto row = nlohmann::json::parse(line, nullptr, false);
    if (!row.is_object() || row.empty()) continue;
    const std::string name = name_of_row(row);
    const nlohmann::json flat = row.flatten();
    for (const auto& [pointer, value] : flat.items()) {
      const std::string key = pointer.substr(1);
      if (value.is_number() && key != "round" && std::ranges::count(kRowKeys, key) == 0)
        figures[{name, key}].push_back(value.get<double>());
    }
  }
  return figures;
}

// Replaces the end of the log in a failed run's error with the run's own message, if it gave one.
Error error_of_run(const std::string& program, const std::filesystem::path& log, Error error) {
  std::ifstream in(log);
  for (std::string line; std::getline(in, line);) {
    const auto row = nlohmann::json::parse(line, nullptr, false);
    if (!row.is_object() || !row.contains("error")) continue;
    const nlohmann::json& told = row.at("error");
    if (!told.contains("message") || !told.at("message").is_string()) continue;
    const bool is_invalid = told.value("code", nlohmann::json()) == code_name(Code::kInvalid);
    return {is_invalid ? Code::kInvalid : error.code,
            fmt::format("{}: {}", program, told.at("message").get<std::string>())};
  }
  return error;
}

void add_pair_of_runs(PairedFigures& figures, const FiguresOfRun& own, const FiguresOfRun& other) {
  for (const auto& [name, rounds] : own) {
    const auto found = other.find(name);
    if (found == other.end()) continue;
    PairedFigure& figure = figures[name];
    figure.own.push_back(median(rounds));
    figure.other.push_back(median(found->second));
    if (figure.other.back() != 0) figure.ratios.push_back(figure.own.back() / figure.other.back());
  }
}

Result<void> keep_wanted_figures(PairedFigures& figures, const std::vector<std::string>& keys) {
  if (figures.empty())
    return fail(Code::kInvalid,
                "the builds report no figure in common; name a benchmark that both have");
  for (const std::string& key : keys)
    if (std::ranges::none_of(figures, [&](const auto& each) { return each.first.second == key; }))
      return fail(Code::kInvalid,
                  "--figures: {} is not a figure of both builds; omit the option to see all", key);
  std::erase_if(figures, [&](const auto& each) {
    return !keys.empty() && std::ranges::count(keys, each.first.second) == 0;
  });
  return {};
}

void report_pairs(Output& output, const PairedFigures& figures) {
  std::vector<Table::Column> columns{{"ROW"}, {"FIGURE"}};
  for (const char* title : {"THIS", "OTHER", "RATIO", "MIN", "MAX"})
    columns.push_back({title, Table::Align::kRight});
  Table table(columns);
  for (const auto& [name, figure] : figures) {
    nlohmann::json row{{"bench", "compare"}, {"row", name.first}, {"figure", name.second}};
    std::vector<std::string> cells{name.first, name.second};
    const auto add = [&](const char* key, double value) {
      row[key] = value;
      const bool is_tiny = value > 0 && value < 0.1;
      cells.push_back(is_tiny ? fmt::format("{:.2g}", value) : fmt::format("{:.2f}", value));
    };
    add("this", median(figure.own));
    add("other", median(figure.other));
    if (!figure.ratios.empty()) {
      add("ratio", median(figure.ratios));
      add("ratio_min", std::ranges::min(figure.ratios));
      add("ratio_max", std::ranges::max(figure.ratios));
    }
    cells.resize(columns.size(), "-");
    output.object(row);
    table.add(std::move(cells));
  }
  table.print(output);
}

}  // namespace

Result<void> run_compare_bench(Output& output, const CompareBenchOptions& options, int& signal) {
  HeldSignals signals;  // defers SIGINT, SIGTERM and SIGHUP until cleanup is done
  TRY(own, server_program());
  TRY(other, find_other_build(options.other));
  TRY(place, Workplace::make({}));
  const std::filesystem::path log = place.path() / "log";
  PairedFigures figures;
  for (uint32_t pair = 0; pair < options.pairs; ++pair) {
    output.note(fmt::format("pair {} of {}", pair + 1, options.pairs));
    std::array<FiguresOfRun, 2> runs;
    // The builds take turns to go first, so that a steady drift favours neither.
    for (const uint32_t build : {pair % 2, 1 - pair % 2}) {
      std::vector<std::string> words{build == 0 ? own : other, "bench"};
      words.insert(words.end(), options.benchmark.begin(), options.benchmark.end());
      words.emplace_back("--json");
      const auto ran = run_timed(words, log, signals, Interruption::kOnce);
      signal = signals.signal();
      if (!ran) return fail(error_of_run(words.front(), log, ran.error()));
      runs[build] = read_figures_of_run(log);
    }
    add_pair_of_runs(figures, runs[0], runs[1]);
    TRY_VOID(keep_wanted_figures(figures, options.figures));
  }
  report_pairs(output, figures);
  return {};
}

}  // namespace dogfs::tool
