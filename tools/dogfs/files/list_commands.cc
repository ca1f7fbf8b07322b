#include "tools/dogfs/files/list_commands.h"

#include <algorithm>
#include <deque>

#include "core/base/words.h"
#include "core/env/env.h"
#include "tools/dogfs/cli/text/entry_text.h"
#include "tools/dogfs/cli/text/quantity.h"
#include "tools/dogfs/session/client_command.h"
#include "tools/dogfs/transfer/remote_files.h"
#include "tools/dogfs/transfer/remote_path.h"

namespace dogfs::tool {
namespace {

using metadata::ListEntry;

bool is_directory_entry(const metadata::Attributes& attributes) {
  return attributes.kind == metadata::EntryKind::kDirectory;
}

// --- ls ---

struct ListRequest {
  std::string cluster;
  std::vector<std::string> paths;
  bool detailed = false;
  bool human = false;
  bool by_time = false;
  bool by_size = false;
  bool reversed = false;
  bool recursive = false;
  bool all = false;
  bool lines = false;

  bool sorted() const { return by_time || by_size || reversed; }
};

void show_entry(Output& output, const ListRequest& request, const std::string& path,
                const ListEntry& entry) {
  const auto& attributes = entry.attributes;
  Row row = entry_row(attributes);
  row.emplace_back("name", entry.name);
  row.emplace_back("path", path);
  show_row(output, row);
  const bool directory = is_directory_entry(attributes);
  if (!request.detailed) return output.line(printable(entry.name) + (directory ? "/" : ""));
  std::string shown = marked_name(entry.name, attributes);
  if (attributes.more_names > 0) shown += fmt::format("  ({} links)", attributes.more_names + 1);
  const auto& inode = attributes.inode;
  const auto known = [](const std::string& text) { return text.empty() ? "-" : printable(text); };
  const std::string bytes = directory       ? "-"
                            : request.human ? short_bytes(attributes.length)
                                            : fmt::to_string(attributes.length);
  output.line(fmt::format("{:<10}  {:<8} {:<8} {:>12}  {:<8}  {}  {}", mode_text(attributes),
                          known(inode.owner), known(inode.group), bytes, attributes.policy.text(),
                          utc(attributes.modified), shown));
}

void sort_entries(const ListRequest& request, std::vector<ListEntry>& entries) {
  const auto before = [&](const ListEntry& a, const ListEntry& b) {
    const int64_t newer = a.attributes.modified.nanoseconds - b.attributes.modified.nanoseconds;
    if (request.by_time && newer != 0) return newer > 0;
    if (request.by_size && a.attributes.length != b.attributes.length)
      return a.attributes.length > b.attributes.length;
    return a.name < b.name;
  };
  std::ranges::sort(entries, before);
  if (request.reversed) std::ranges::reverse(entries);
}

// Lists a directory, and puts its subdirectories at the front of `next`, in order.
Task<Result<void>> list_directory(Context context, ListRequest request, std::string path,
                                  std::deque<std::string>& next) {
  std::vector<std::string> directories;
  const auto show = [&](const std::vector<ListEntry>& entries) {
    for (const auto& entry : entries) {
      const std::string place = path_below(path, entry.name);
      show_entry(context.output, request, place, entry);
      if (request.recursive && is_directory_entry(entry.attributes) && place != kTrashPath)
        directories.push_back(place);
    }
  };
  std::vector<ListEntry> held;  // all entries, if they must be sorted before printing
  DirectoryReader reader(context.client, path);
  while (!reader.at_end()) {
    CO_TRY(page, co_await reader.next());
    if (!request.sorted())
      show(page);
    else
      std::ranges::move(page, std::back_inserter(held));
  }
  sort_entries(request, held);
  show(held);
  next.insert(next.begin(), directories.begin(), directories.end());
  co_return Result<void>();
}

Task<Result<void>> sort_path(nodes::Client& client, std::vector<ListEntry>& files,
                             std::deque<std::string>& directories, std::string path) {
  CO_TRY(found, co_await client.stat(path));
  if (is_directory_entry(found.attributes))
    directories.push_back(std::move(path));
  else
    files.push_back({std::move(path), std::move(found.attributes)});
  co_return Result<void>();
}

Task<Result<void>> list(Context context, ListRequest request) {
  std::vector<ListEntry> files;
  std::deque<std::string> directories;
  const auto sort_out = [&](std::string path) {
    return sort_path(context.client, files, directories, std::move(path));
  };
  CO_TRY_VOID(co_await for_each_path(context.client, context.output, request.paths, sort_out));
  sort_entries(request, files);
  for (const auto& file : files) show_entry(context.output, request, file.name, file);
  const bool titled = request.recursive || files.size() + directories.size() > 1;
  for (bool first = files.empty(); !directories.empty(); first = false) {
    const std::string path = std::move(directories.front());
    directories.pop_front();
    if (titled) context.output.line(fmt::format("{}{}:", first ? "" : "\n", printable(path)));
    CO_TRY_VOID(co_await list_directory(context, request, path, directories));
  }
  co_return Result<void>();
}

// --- tree ---

struct TreeRequest {
  std::string cluster;
  std::vector<std::string> paths;
  std::optional<uint64_t> depth;
};

struct TreeDrawing {
  std::vector<bool> over;  // for each level above, whether its last entry was shown
  uint64_t directories = 0;
  uint64_t files = 0;
};

void draw(Output& output, TreeDrawing& drawing, const Visited& visited) {
  ++(visited.directory() ? drawing.directories : drawing.files);
  drawing.over.resize(visited.depth);
  drawing.over.back() = visited.last;
  std::string line;
  for (size_t level = 0; level + 1 < visited.depth; ++level)
    line += drawing.over[level] ? "    " : "\u2502   ";
  line += visited.last ? "\u2514\u2500\u2500 " : "\u251c\u2500\u2500 ";
  output.line(line + marked_name(visited.entry.name, visited.entry.attributes));
  Row row = entry_row(visited.entry.attributes);
  row.emplace_back("name", visited.entry.name);
  row.emplace_back("path", visited.path);
  show_row(output, row);
}

Task<Result<void>> draw_tree(Context context, TreeRequest request, std::string path) {
  context.output.line(printable(path));
  TreeDrawing drawing;
  CO_TRY_VOID(co_await walk(context.client, path, [&](const Visited& visited) -> Result<bool> {
    draw(context.output, drawing, visited);
    return !request.depth || visited.depth < *request.depth;
  }));
  context.output.line(fmt::format("\n{}, {}",
                                  counted(drawing.directories, "directory", "directories"),
                                  counted(drawing.files, "file")));
  co_return Result<void>();
}

Task<Result<void>> tree(Context context, TreeRequest request) {
  return for_each_path(context.client, context.output, request.paths, [=](std::string path) {
    return draw_tree(context, request, std::move(path));
  });
}

// --- find ---

struct FindRequest {
  std::string cluster;
  std::vector<std::string> paths;
  std::optional<std::string> name;
  std::optional<std::string> type;
  std::optional<std::string> size;
  std::optional<std::string> age;
  std::optional<uint64_t> depth;
};

// A file type, as the first letter of a line of `ls -l`.
using TypeLetter = char;

struct Filter {
  std::optional<std::string> name;
  std::optional<TypeLetter> type;
  std::optional<FilterBound> bytes;
  std::optional<FilterBound> age;  // in seconds
  uint64_t depth = UINT64_MAX;
  int64_t now = 0;

  bool takes(const std::string& called, const metadata::Attributes& attributes) const {
    if (name && !matches_pattern(*name, called)) return false;
    if (type && *type != mode_text(attributes).front()) return false;
    if (bytes && (is_directory_entry(attributes) || !bytes->holds(attributes.length))) return false;
    const int64_t passed = (now - attributes.modified.nanoseconds) / 1'000'000'000;
    return !age || age->holds(static_cast<uint64_t>(std::max<int64_t>(passed, 0)));
  }
};

Result<std::optional<TypeLetter>> parse_type(const std::optional<std::string>& text) {
  if (!text) return std::nullopt;
  if (*text == "f" || *text == "file") return '-';
  if (*text == "directory") return 'd';
  if (text->size() == 1 && std::string_view("dlpscb").contains(*text)) return text->front();
  return fail(Code::kInvalid,
              "--type {} is unknown; write f for files or d for directories, l for symbolic links, "
              "p for pipes, s for sockets, c or b for devices",
              *text);
}

template <class Parse>
Result<std::optional<FilterBound>> parse_bound(const std::optional<std::string>& text,
                                               Parse parse) {
  if (!text) return std::nullopt;
  std::string_view rest = *text;
  const auto side = take_comparison_sign(rest);
  TRY(value, parse(rest));
  return FilterBound{side, value};
}

Result<Filter> parse_find_filter(const FindRequest& request, WallTime now) {
  TRY(type, parse_type(request.type));
  TRY(bytes, parse_bound(request.size, parse_bytes));
  TRY(age, parse_bound(request.age, [](std::string_view text) { return parse_age(text, 'd'); }));
  return Filter{.name = request.name,
                .type = type,
                .bytes = bytes,
                .age = age,
                .depth = request.depth.value_or(UINT64_MAX),
                .now = now.nanoseconds};
}

void show_found(Output& output, const std::string& path, const metadata::Attributes& attributes) {
  Row row = entry_row(attributes);
  row.emplace_back("path", path);
  show_row(output, row);
  output.line(printable(path));
}

Task<Result<void>> find_below(Context context, Filter filter, std::string path) {
  CO_TRY(found, co_await context.client.stat(path));
  if (filter.takes(path.substr(path.rfind('/') + 1), found.attributes))
    show_found(context.output, path, found.attributes);
  if (!is_directory_entry(found.attributes) || filter.depth == 0) co_return Result<void>();
  co_return co_await walk(context.client, path, [&](const Visited& visited) -> Result<bool> {
    const auto& attributes = visited.entry.attributes;
    if (filter.takes(visited.entry.name, attributes))
      show_found(context.output, visited.path, attributes);
    return visited.depth < filter.depth;
  });
}

Task<Result<void>> find(Context context, FindRequest request) {
  CO_TRY(filter, parse_find_filter(request, context.env.wall_now()));
  co_return co_await for_each_path(
      context.client, context.output, request.paths,
      [=](std::string path) { return find_below(context, filter, std::move(path)); });
}

constexpr const char* kListedPaths =
    "Directories or files, also as patterns in quotes: '/photos/*.jpg'";

}  // namespace

void add_list_commands(CLI::App& app, Output& output) {
  auto ls = add_client_command(app, output, "ls", "List directories and files", list);
  ls.command.arguments("PATH", ls.request->paths, kListedPaths, "/")
      .flag("-l,--long", ls.request->detailed, "With mode, owner, group, length, policy and time")
      .human_option(ls.request->human)
      .flag("-t,--by-time", ls.request->by_time, "Newest first")
      .flag("-S,--by-size", ls.request->by_size, "Largest first")
      .flag("-r,--reverse", ls.request->reversed, "In the opposite order")
      .flag("-R,--recursive", ls.request->recursive, "Also list subdirectories")
      .flag("-a,--all", ls.request->all, "Ignored: names that begin with a dot are always shown")
      .flag("-1", ls.request->lines, "Ignored: each name always has its own line");

  auto drawn = add_client_command(app, output, "tree", "Draw a directory tree", tree);
  drawn.command.arguments("PATH", drawn.request->paths, kListedPaths, "/")
      .number("-L,--depth", drawn.request->depth, "So many levels at most");

  auto found = add_client_command(app, output, "find",
                                  "Find files and directories by name, type, size and age", find);
  found.command.arguments("PATH", found.request->paths, kListedPaths, "/")
      .option("--name", found.request->name, "A pattern for the name: '*.jpg'")
      .option("--type", found.request->type,
              "f: files; d: directories; l: symbolic links; also p, s, c, b")
      .option("--size", found.request->size,
              "+10MiB: larger files; -1KiB: smaller; no sign: exactly")
      .option("--age,--mtime", found.request->age,
              "+30d: changed longer ago; -12h: since then; a number alone counts days")
      .number("--depth,--maxdepth", found.request->depth, "Maximum depth below PATH");
}

}  // namespace dogfs::tool
