#include <algorithm>
#include <filesystem>
#include <optional>
#include <string>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "core/env/await_both.h"
#include "nodes/client/procedures/continued_put.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/transport/session.h"
#include "tools/client/file_version.h"
#include "tools/client/shell_word.h"
#include "tools/dogfs/cli/last_name.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/policy_option.h"
#include "tools/dogfs/cli/progress.h"
#include "tools/dogfs/cli/text/entry_text.h"
#include "tools/dogfs/files/file_commands.h"
#include "tools/dogfs/files/sync_command.h"
#include "tools/dogfs/files/tree_options.h"
#include "tools/dogfs/session/client_session.h"
#include "tools/dogfs/session/cluster_target.h"
#include "tools/dogfs/transfer/carried_attributes.h"
#include "tools/dogfs/transfer/continued_get.h"
#include "tools/dogfs/transfer/file_transfer.h"
#include "tools/dogfs/transfer/local_file.h"
#include "tools/dogfs/transfer/local_links.h"
#include "tools/dogfs/transfer/local_paths.h"
#include "tools/dogfs/transfer/remote_files.h"
#include "tools/dogfs/transfer/remote_path.h"
#include "tools/dogfs/transfer/reserved_names.h"
#include "tools/dogfs/transfer/throttle.h"
#include "tools/dogfs/transfer/transfers.h"
#include "tools/dogfs/transfer/tree_copy.h"

namespace dogfs::tool {
namespace {

// What the options of a put or a get come to.
struct TransferRules {
  SourceFilter filter;
  TransferOptions transfers;
};

Result<TransferRules> parse_rules(const TreeOptions& options,
                                  const std::vector<std::string>& typed) {
  TRY(filter, SourceFilter::parse(options, typed));
  TRY(rate, parse_rate(options.rate));
  return TransferRules{
      std::move(filter),
      {.verbose = options.verbose, .bytes_per_second = rate, .links = options.links}};
}

Result<void> note_excluded(Output& output, const std::string& source) {
  output.note(fmt::format("nothing was copied: --exclude or --include leaves out {}", source));
  return {};
}

// --- put ---

struct Put {
  std::string cluster;
  std::string local;
  std::vector<std::string> others;  // further files, and behind them where to
  LayoutText layout;
  TreeOptions tree;
  bool recursive = false;
  bool no_overwrite = false;
  bool as_new = false;
  bool no_pack = false;
  bool continues = false;
  std::optional<std::string> if_version;  // "" is a mistake, not a wish for none
  uint64_t piece_bytes = 256 * limits::kMiB;

  static bool prints_bytes() { return false; }
  const std::string& path() const { return others.back(); }
  PreviousFile before() const { return as_new ? PreviousFile::kReplaced : PreviousFile::kKept; }
  bool keeps_link(const std::string& source) const {
    return tree.links == Symlinks::kKept && is_local_link(source);
  }
};

Result<std::optional<metadata::FileVersion>> parse_version(
    const std::optional<std::string>& given) {
  if (!given) return std::nullopt;
  if (const auto version = parse_file_version(*given)) return version;
  return fail(Code::kInvalid, "'{}' is not a version; `dogfs stat` shows the version of a file",
              *given);
}

Result<nodes::PutOptions> put_options(const Put& request) {
  TRY(layout, parse_layout(request.layout));
  TRY(version, parse_version(request.if_version));
  nodes::PutOptions options;
  options.policy = layout.policy;
  options.block_bytes = layout.block_bytes.value_or(0);
  options.cell_bytes = layout.cell_bytes.value_or(0);
  options.overwrite = !request.no_overwrite;
  options.pack = !request.no_pack;
  options.version = version;
  return options;
}

// Where things go: into the directory that was named, or, of a single one, to become that.
struct Place {
  std::string path;
  bool into = false;
  bool is_free = false;  // nothing has this path
  Result<std::string> of(const std::string& local) const {
    const std::string name = last_name(local);
    const bool nameless = name.empty() || name == "." || name == "..";  // all that is in it
    if (!into || nameless) return path;
    TRY_VOID(check_not_bookkeeping(local, path_below(path, name)));
    return path_below(path, name);
  }
};

Task<Result<Place>> find_place(nodes::Client& client, std::string typed) {
  CO_TRY(path, created_remote_path(typed));
  if (names_directory(typed)) co_return Place{path, true};
  auto found = co_await client.attributes(path);
  if (!found && !found.error().is(Code::kNotFound)) co_return fail(std::move(found).error());
  co_return Place{path, found && found->kind == metadata::EntryKind::kDirectory, !found};
}

// The same for several things, or a directory.
Task<Result<Place>> find_directory(nodes::Client& client, std::string typed, bool several) {
  CO_TRY(place, co_await find_place(client, typed));
  if (place.into) co_return place;
  if (!place.is_free)
    co_return fail(Code::kExists, "{} is a file; several sources, or a directory, need a directory",
                   place.path);
  if (several)
    co_return fail(
        Code::kNotFound,
        "{} is not a directory, and several sources need a directory; make it with: dogfs mkdir {}",
        place.path, as_shell_word(place.path));
  co_return place;
}

// `put a.txt b.txt` may be meant to store both, in a place that was forgotten.
void tell_place(Output& output, const Put& request, const std::string& local,
                const std::string& path) {
  const std::string& typed = request.path();
  std::error_code error;
  const bool is_here = typed != local && !typed.starts_with('/') && !typed.starts_with("dogfs:") &&
                       std::filesystem::exists(typed, error);
  if (!is_here) return;
  output.note(
      fmt::format("stored as {}. A local file {} exists, too; to store both files, add a directory "
                  "of the cluster: dogfs put {} {} /",
                  path, typed, as_shell_word(local), as_shell_word(typed)));
}

// Tells, when a put that can go on ends without its file, that it need not begin anew. Also when it
// is cancelled.
class KeptPieces {
 public:
  KeptPieces(Output& output, std::string path) : output_(output), path_(std::move(path)) {}
  ~KeptPieces() {
    if (!any_) return;
    output_.note(
        fmt::format("the stored pieces of {} are kept; run the same command to continue", path_));
  }
  KeptPieces(const KeptPieces&) = delete;
  KeptPieces& operator=(const KeptPieces&) = delete;
  void set_any(bool any) { any_ = any; }

 private:
  Output& output_;
  const std::string path_;
  bool any_ = false;
};

Task<Result<void>> put_one(Context context, Put request, TransferRules rules, std::string local,
                           nodes::PutOptions options) {
  CO_TRY(source, LocalSource::open(context.env, local));
  CO_TRY(place, co_await find_place(context.client, request.path()));
  if (local == "-" && place.into)
    co_return fail(Code::kInvalid,
                   "{} is a directory, and standard input has no name: name the file to be stored",
                   place.path);
  if (local != "-" && !rules.filter.takes_file(local))
    co_return note_excluded(context.output, local);
  CO_TRY(path, place.of(local));
  KeptPieces kept(context.output, path);
  Progress progress(context.env, context.output, source->size());
  options.size = source->size();
  Throttle throttle(context.env, rules.transfers.bytes_per_second);
  source->limit(throttle);
  source->watch(progress.callback());
  if (request.continues) {
    options.progress = [&](uint64_t bytes) { kept.set_any(bytes > request.piece_bytes); };
    CO_TRY(dressed, co_await put_options_for(context.client, *source, path, request.before(),
                                             std::move(options)));
    CO_TRY(done, co_await procedures::put_further(context.client, *source, path,
                                                  request.piece_bytes, std::move(dressed)));
    kept.set_any(false);
    context.output.object({{"put", path},
                           {"bytes", done.bytes},
                           {"begun_at", done.begun_at},
                           {"blocks_below_full_width", done.blocks_below_full_width},
                           {"deduplicated_bytes", done.deduplicated_bytes}});
  } else {
    const PreviousFile before =
        place.is_free && !request.as_new ? PreviousFile::kNothing : request.before();
    auto [outcome, parts] = co_await await_both(
        context.env, put_file(context.client, *source, path, before, std::move(options)),
        procedures::find_left_parts(context.client, path));
    CO_TRY(stored, std::move(outcome));
    co_await procedures::remove_left_parts(context.client, std::move(parts));
    context.output.object({{"put", path},
                           {"bytes", stored.bytes},
                           {"blocks_below_full_width", stored.blocks_below_full_width},
                           {"deduplicated_bytes", stored.deduplicated_bytes}});
  }
  if (request.tree.verbose) context.output.line("stored " + printable(path));
  if (!place.into) tell_place(context.output, request, local, path);
  co_return Result<void>();
}

Error needs_recursion(const std::string& local) {
  return {Code::kInvalid,
          fmt::format("{} is a directory; to store its contents: dogfs put -r", local)};
}

Result<FileCopy> copy_of_link(const std::string& local, const Place& place) {
  TRY(link, read_local_link(local));
  TRY(path, place.of(local));
  return FileCopy{
      .local = local, .path = path, .attributes = link.attributes, .target = link.target};
}

Task<Result<void>> put_many(Context context, Put request, TransferRules rules,
                            std::vector<std::string> locals, nodes::PutOptions options) {
  if (request.continues || request.if_version)
    co_return fail(Code::kInvalid,
                   "--continue and --if-version are for single files; to store the missing files "
                   "of a directory: dogfs sync");
  const bool one_link = locals.size() == 1 && request.keeps_link(locals[0]);
  auto finding = one_link ? find_place(context.client, request.path())
                          : find_directory(context.client, request.path(), locals.size() > 1);
  CO_TRY(place, co_await std::move(finding));
  rules.transfers.sources = locals.size();
  Transfers transfers(context, rules.transfers);
  std::vector<FileCopy> files;
  for (const std::string& local : locals) {
    const bool directory = !request.keeps_link(local) && is_local_directory(local);
    if (directory ? !rules.filter.below(local).enters("") : !rules.filter.takes_file(local))
      continue;
    if (request.keeps_link(local)) {
      auto link = copy_of_link(local, place);
      link ? files.push_back(*std::move(link)) : transfers.failed(link.error());
      continue;
    }
    const auto bytes = local_file_bytes(local);
    const auto path = place.of(local);
    if (!bytes || !path) {
      transfers.failed(bytes ? path.error() : bytes.error());
    } else if (!directory) {
      files.push_back({.local = local, .path = *path, .bytes = *bytes, .attributes = {}});
    } else if (!request.recursive) {
      transfers.failed(needs_recursion(local));
    } else {
      const auto done = co_await put_tree(transfers, local, *path, rules.filter.below(local),
                                          request.before(), options);
      if (!done) transfers.failed(done.error());
    }
  }
  if (!files.empty()) co_await transfers.put(std::move(files), request.before(), options);
  transfers.tell("stored");
  co_return Result<void>();
}

Task<Result<void>> put_sources(Context context, Put request) {
  CO_TRY(options, put_options(request));
  std::vector<std::string> typed{request.local};
  typed.insert(typed.end(), request.others.begin(), request.others.end() - 1);
  CO_TRY(rules, parse_rules(request.tree, typed));
  CO_TRY(locals, expand_local_paths(typed));
  const bool link = request.keeps_link(locals[0]);
  const bool tree = !link && is_local_directory(locals[0]);
  if (locals.size() == 1 && tree && !request.recursive) co_return fail(needs_recursion(locals[0]));
  if (locals.size() > 1 || tree || link)
    co_return co_await put_many(context, request, std::move(rules), std::move(locals),
                                std::move(options));
  co_return co_await put_one(context, request, std::move(rules), locals[0], std::move(options));
}

// The first change reports it if there is no session.
Task<> open_session_early(nodes::Client& client) {
  (void)co_await client.put_parts().session.inline_bytes();
}

// The session opens in the round trip that looks at the target.
Task<Result<void>> put(Context context, Put request) {
  co_return co_await with_background(context.env, open_session_early(context.client),
                                     put_sources(context, std::move(request)));
}

// --- get ---

struct Get {
  std::string cluster;
  std::string path;
  std::vector<std::string> others;  // further paths, and behind them where to
  TreeOptions tree;
  bool recursive = false;
  std::optional<uint64_t> offset;
  std::optional<uint64_t> length;
  bool continues = false;

  const std::string& local() const { return others.back(); }
  bool prints_bytes() const { return local() == "-"; }
  std::vector<std::string> sources() const {
    std::vector<std::string> typed{path};
    typed.insert(typed.end(), others.begin(), others.end() - 1);
    return typed;
  }
};

// The bytes may have gone to standard output, by "-" or by a name like /dev/stdout.
void tell_fetched(Output& output, const Get& request, const std::string& path) {
  if (!request.tree.verbose) return;
  const bool stream = request.prints_bytes() || request.local().starts_with("/dev/") ||
                      request.local().starts_with("/proc/");
  if (stream) return output.note("fetched " + path);
  output.line("fetched " + printable(path));
}

Task<Result<void>> get_one(Context context, Get request, TransferRules rules, std::string path,
                           metadata::Attributes attributes) {
  if (attributes.kind == metadata::EntryKind::kDirectory)
    co_return fail(Code::kPrecondition, "{} is a directory; to fetch its contents: dogfs get -r",
                   path);
  if (!rules.filter.takes_file(path)) co_return note_excluded(context.output, path);
  Throttle throttle(context.env, rules.transfers.bytes_per_second);
  if (request.continues) {
    CO_TRY_VOID(co_await get_further(context.env, context.client, context.output, path,
                                     request.local(), throttle));
    tell_fetched(context.output, request, path);
    co_return Result<void>();
  }
  // What surely fails, fails before a local file is made.
  CO_TRY(sink, LocalSink::open(context.env, request.local(), last_name(path)));
  sink->limit(throttle);
  nodes::GetOptions options;
  options.offset = request.offset.value_or(0);
  options.length = request.length.value_or(UINT64_MAX);
  if (!request.offset && !request.length)
    CO_TRY_VOID(sink->carry(preserved_attributes(attributes)));
  const uint64_t behind = attributes.length - std::min(options.offset, attributes.length);
  Progress progress(context.env, context.output, std::min(options.length, behind));
  sink->watch(progress.callback());
  auto read = co_await context.client.get(path, *sink, std::move(options));
  if (!read) co_return fail(read.error().in(path));
  CO_TRY_VOID(co_await sink->sync());
  CO_TRY_VOID(sink->commit());
  if (!request.offset && !request.length && request.local() != "-") sink->remove_parts();
  show_got(context.output, path, *sink, *read);
  tell_fetched(context.output, request, path);
  co_return Result<void>();
}

// Several things go into a local directory; a single one may become what is named. `single`
// is the answer for the only path, if the caller has asked already.
Task<Result<void>> get_many(Context context, Get request, TransferRules rules,
                            std::vector<std::string> paths,
                            std::optional<nodes::StatResult> single = {}) {
  if (request.prints_bytes())
    co_return fail(
        Code::kInvalid,
        "standard output takes one file; for several, use dogfs cat or name a directory");
  if (request.continues || request.offset || request.length)
    co_return fail(Code::kInvalid,
                   "--continue, --offset and --length are for single files; to fetch the missing "
                   "files of a directory: dogfs sync");
  const std::string local = request.local();
  const bool into = is_local_directory(local) || local.ends_with('/');
  if (!into && paths.size() > 1)
    co_return fail(Code::kNotFound, "{} is not a directory, and several sources need a directory",
                   local);
  CO_TRY(dotted, co_await dotted_paths(context.client, request.sources()));
  rules.transfers.sources = paths.size();
  Transfers transfers(context, rules.transfers);
  std::vector<FileCopy> files;
  for (const std::string& path : paths) {
    Result<nodes::StatResult> found = single.value_or(nodes::StatResult());
    if (!single) found = co_await context.client.stat(path);
    const bool by_name = into && path != "/" && !dotted.contains(path);
    const std::string to = by_name ? local_path_below(local, last_name(path)) : local;
    if (!found) {
      transfers.failed(found.error());
    } else if (found->attributes.kind == metadata::EntryKind::kFile) {
      if (!rules.filter.takes_file(path) || !transfers.fetches(path, found->attributes.type))
        continue;
      files.push_back({.local = to,
                       .path = path,
                       .bytes = found->attributes.length,
                       .attributes = preserved_attributes(found->attributes),
                       .target = found->attributes.link_target});
    } else if (!rules.filter.below(path).enters("")) {
      continue;
    } else if (!request.recursive) {
      transfers.failed(
          {Code::kPrecondition,
           fmt::format("{} is a directory; to fetch its contents: dogfs get -r", path)});
    } else {
      const auto done = co_await get_tree(transfers, path, to, rules.filter.below(path));
      if (!done) transfers.failed(done.error());
    }
  }
  if (!files.empty()) co_await transfers.get(std::move(files));
  transfers.tell("fetched");
  co_return Result<void>();
}

Task<Result<void>> get(Context context, Get request) {
  CO_TRY_VOID(check_local_path(request.local()));
  CO_TRY(rules, parse_rules(request.tree, request.sources()));
  CO_TRY(paths, co_await expand_paths(context.client, request.sources()));
  if (paths.size() > 1) co_return co_await get_many(context, request, rules, std::move(paths));
  CO_TRY(found, co_await context.client.stat(paths[0]));
  const bool tree = found.attributes.kind == metadata::EntryKind::kDirectory && request.recursive;
  const bool link = !found.attributes.link_target.empty() && request.tree.links == Symlinks::kKept;
  if (tree || link) co_return co_await get_many(context, request, rules, std::move(paths), found);
  co_return co_await get_one(context, request, rules, paths[0], found.attributes);
}

template <class Request>
std::shared_ptr<Request> add(CLI::App& app, Output& output, CLI::App*& command,
                             const std::string& name, const std::string& what,
                             Task<Result<void>> (*perform)(Context, Request)) {
  auto request = std::make_shared<Request>();
  command = app.add_subcommand(name, what);
  output.add_json_option(*command);
  add_cluster_option(*command, request->cluster);
  command->callback([&output, request, perform] {
    if (request->prints_bytes()) output.give_up_stdout();
    run_command(output, request->cluster, [&](Env& env, nodes::Client& client) {
      return perform({env, client, output}, *request);
    });
  });
  return request;
}

void add_put(CLI::App& app, Output& output) {
  CLI::App* command = nullptr;
  const auto request = add(app, output, command, "put", "Store local files and directories", put);
  command
      ->add_option("LOCAL", request->local,
                   "A file, or a pattern in quotes; - is standard input. Others may follow")
      ->required();
  command
      ->add_option("PATH", request->others,
                   "Destination; an existing file is replaced. With a final slash, a directory")
      ->required();
  command->add_flag("-r,-R,--recursive", request->recursive, "Directories with their contents");
  add_tree_options(*command, request->tree);
  add_bwlimit_option(*command, request->tree);
  add_links_option(*command, request->tree);
  add_layout_options(*command, request->layout, "Storage policy");
  CLI::Option* const no_overwrite =
      command->add_flag("--no-overwrite", request->no_overwrite, "Refuse to replace a file");
  command->add_flag("--as-new", request->as_new,
                    "Do not keep the owner, mode and labels of a replaced file");
  command->add_flag("--no-pack", request->no_pack, "Do not share blocks with other small files");
  CLI::Option* const version = command->add_option_function<std::string>(
      "--if-version", [request](const std::string& text) { request->if_version = text; },
      "Replace only this version of the file, as stat shows it");
  version->excludes(no_overwrite);
  CLI::Option* const continues =
      command->add_flag("--continue", request->continues, "Resume an interrupted put");
  continues->excludes(no_overwrite)->excludes(version);
  command->add_option("--piece", request->piece_bytes, "With --continue: bytes between checkpoints")
      ->transform(CLI::AsSizeValue(false))
      ->needs(continues);
}

// The options that were added go to `offset` and `length`.
void add_range(CLI::App& command, Get& request, CLI::Option*& offset, CLI::Option*& length) {
  offset = command.add_option("--offset", request.offset, "First byte, as in 0 or 10MiB")
               ->transform(CLI::AsSizeValue(false));
  length = command.add_option("--length", request.length, "Maximum number of bytes")
               ->transform(CLI::AsSizeValue(false));
}

void add_get(CLI::App& app, Output& output) {
  CLI::App* command = nullptr;
  const auto request =
      add(app, output, command, "get", "Fetch files and directories of the cluster", get);
  command
      ->add_option("PATH", request->path,
                   "A file, or a pattern in quotes. Others may follow, and then LOCAL")
      ->required();
  request->others = {"."};
  command
      ->add_option("LOCAL", request->others,
                   "File or directory; - is standard output, and then JSON goes to stderr")
      ->default_str(".");
  command->add_flag("-r,-R,--recursive", request->recursive, "Directories with their contents");
  add_tree_options(*command, request->tree);
  add_bwlimit_option(*command, request->tree);
  add_links_option(*command, request->tree);
  CLI::Option* offset = nullptr;
  CLI::Option* length = nullptr;
  add_range(*command, *request, offset, length);
  command->add_flag("--continue", request->continues, "Resume an interrupted get")
      ->excludes(offset)
      ->excludes(length);
}

}  // namespace

void add_transfer_commands(CLI::App& app, Output& output) {
  add_put(app, output);
  add_get(app, output);
  add_sync_command(app, output);
}

}  // namespace dogfs::tool
