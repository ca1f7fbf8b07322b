#include "tools/gateway/import_command.h"

#include <string>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "core/base/words.h"
#include "nodes/gateway/import/s3_import.h"
#include "tools/dogfs/cli/text/terminal_text.h"
#include "tools/dogfs/session/client_command.h"
#include "tools/gateway/remote/remote_store.h"

namespace dogfs::tool {
namespace {

struct ImportS3Request {
  std::string cluster;
  std::string url;
  std::string to;
  RemoteFlags remote;
  uint32_t at_once = 8;
  bool latest = false;
};

void tell(Output& output, const nodes::ImportCounts& counts) {
  output.object({{"copied", counts.objects},
                 {"bytes", counts.bytes},
                 {"left_alone", counts.left_alone},
                 {"without_digest", counts.without_digest},
                 {"unlocked", counts.unlocked},
                 {"failed", counts.failed},
                 {"failures", counts.failures}});
  for (const std::string& failure : counts.failures)
    output.line("not copied: " + terminal_text(failure, LineBreaks::kEscaped));
  output.line(fmt::format("{} copied ({}), {} {} there already, {} failed",
                          counted(counts.objects, "object"), size_in_words(counts.bytes),
                          counts.left_alone, singular_or_plural(counts.left_alone, "was", "were"),
                          counts.failed));
  if (counts.unlocked > 0)
    output.line(fmt::format(
        "{} {} locked in the other store but not here; use put-object-retention or "
        "put-object-legal-hold",
        counted(counts.unlocked, "object"), singular_or_plural(counts.unlocked, "is", "are")));
  if (counts.without_digest > 0)
    output.line(fmt::format(
        "{} {} compared by length only: the other store has no MD5 of multipart uploads",
        counted(counts.without_digest, "object"),
        singular_or_plural(counts.without_digest, "was", "were")));
}

Task<Result<void>> import_s3(Context context, ImportS3Request request) {
  RemoteStore remote(context.env);
  CO_TRY(options, remote.options_for(request.url, request.remote));
  nodes::ImportRequest import;
  import.from = std::move(options);
  import.from.notice = [&output = context.output](const std::string& text) { output.note(text); };
  import.to = request.to.empty() ? import.from.bucket : request.to;
  if (import.to.starts_with('/')) import.to.erase(0, 1);
  import.at_once = request.at_once;
  import.latest_only = request.latest;
  nodes::S3Import work(context.env, context.client, std::move(import));
  auto done = co_await work.run();
  if (!done && !remote.tls_failure().empty())
    co_return fail(Code::kDenied, "TLS with {} failed: {}", request.url, remote.tls_failure());
  CO_TRY(counts, std::move(done));
  tell(context.output, counts);
  if (counts.failed == 0) co_return Result<void>();
  co_return fail(Code::kUnavailable, "{} {} not copied; run the same command to try again",
                 counted(counts.failed, "object"),
                 singular_or_plural(counts.failed, "was", "were"));
}

}  // namespace

void add_import_command(CLI::App& app, Output& output) {
  CLI::App& group = *app.add_subcommand("import", "Import data from another store");
  group.require_subcommand(1);
  auto made = add_client_command<ImportS3Request>(
      group, output, "s3", "Copy the missing and changed objects of a bucket in another S3 store",
      import_s3);
  CLI::App& command = made.command.app();
  command
      .add_option("URL", made.request->url,
                  "http[s]://HOST[:PORT]/BUCKET[/PREFIX], or s3://BUCKET[/PREFIX]")
      ->required();
  command.add_option("BUCKET", made.request->to, "Name of the bucket here, if it differs");
  made.request->remote.add_options(made.command);
  command.add_flag("--latest", made.request->latest, "Only the latest version of each object");
  command.add_option("--at-once", made.request->at_once, "Objects at a time")
      ->check(CLI::Range(1, 64))
      ->capture_default_str();
}

}  // namespace dogfs::tool
