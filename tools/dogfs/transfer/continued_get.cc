#include "tools/dogfs/transfer/continued_get.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "tools/dogfs/cli/last_name.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/progress.h"
#include "tools/dogfs/transfer/carried_attributes.h"
#include "tools/dogfs/transfer/local_file.h"

namespace dogfs::tool {

namespace {

// Tells the user that an unfinished get can be resumed, also if it was cancelled.
class KeptPart {
 public:
  KeptPart(Output& output, const LocalSink& sink) : output_(output), sink_(sink) {}
  ~KeptPart() {
    if (!sink_.leaves_part()) return;
    output_.note(fmt::format("the fetched part of {} is kept; run the same command to continue",
                             sink_.path()));
  }
  KeptPart(const KeptPart&) = delete;
  KeptPart& operator=(const KeptPart&) = delete;

 private:
  Output& output_;
  const LocalSink& sink_;
};

}  // namespace

void show_got(Output& output, const std::string& path, const LocalSink& sink,
              const nodes::GetResult& read) {
  output.object({{"got", path},
                 {"local", sink.path()},
                 {"bytes", read.bytes},
                 {"begun_at", sink.begins_at()},
                 {"rebuilt_bytes", read.rebuilt_bytes}});
}

// A partial download is reused only if it is from the file's current version. Any change to the
// file invalidates all of it.
Task<Result<void>> get_further(Env& env, nodes::Client& client, Output& output, std::string path,
                               std::string local, Throttle& throttle) {
  CO_TRY(found, co_await client.stat(path));
  const metadata::Attributes& attributes = found.attributes;
  if (attributes.kind == metadata::EntryKind::kDirectory)
    co_return fail(Code::kPrecondition, "{} is a directory; --continue is for files", path);
  const metadata::FileVersion version = attributes.version();
  CO_TRY(sink,
         LocalSink::open_to_continue(env, local, last_name(path),
                                     fmt::format("{:x}-{}", version.file.value, version.changes)));
  sink->limit(throttle);
  const KeptPart kept(output, *sink);
  CO_TRY_VOID(sink->carry(preserved_attributes(attributes)));
  const uint64_t length = attributes.length;
  nodes::GetOptions options;
  options.offset = sink->begins_at();
  options.length = length - std::min(length, sink->begins_at());  // ignore later appends
  Progress progress(env, output, options.length);
  sink->watch(progress.callback());
  auto read = co_await client.get(path, *sink, std::move(options));
  const auto after = co_await client.stat(path);
  if (after ? after->attributes.version() != version : after.error().is(Code::kNotFound)) {
    sink->give_up();
    co_return fail(Code::kUnavailable, "{} was changed while it was read; get it again", path);
  }
  if (!read) co_return fail(read.error().in(path));
  if (!after) co_return fail(after.error().in(path));
  if (sink->begins_at() + read->bytes != length) {
    sink->give_up();
    co_return fail(Code::kCorrupt, "{} of {} bytes were there already; get it again",
                   sink->begins_at(), length);
  }
  CO_TRY_VOID(co_await sink->sync());
  CO_TRY_VOID(sink->commit());
  show_got(output, path, *sink, *read);
  co_return Result<void>();
}

}  // namespace dogfs::tool
