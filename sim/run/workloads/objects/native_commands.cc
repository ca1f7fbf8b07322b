#include "sim/run/workloads/objects/native_commands.h"

#include <algorithm>
#include <utility>

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/trash_order.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/procedures/restore.h"
#include "sim/run/workloads/error_judge.h"
#include "sim/run/workloads/objects/wire.h"

namespace dogfs::sim {
namespace {

template <class T>
Result<void> drop_value(const Result<T>& result) {
  if (result) return {};
  return fail(result.error());
}

// Returns the prefix without its trailing slash.
std::string directory(const std::string& prefix) { return prefix.substr(0, prefix.size() - 1); }

model::Status status_of_error(const Error& error) {
  switch (error.code) {
    case Code::kNotFound:
    case Code::kExists:
    case Code::kTooLarge:  // from concatenating small files
    case Code::kPrecondition: return model::Status::kPathRefused;
    case Code::kDenied: return model::Status::kDenied;
    case Code::kInvalid: return model::Status::kInvalid;
    case Code::kNoSpace: return lack_of_space(error.message);
    case Code::kCorrupt:
    case Code::kUnknown: return model::Status::kUnknown;
    default: return model::Status::kOther;
  }
}

// A put is rightly refused if its bucket got a default encryption while its plain bytes came.
bool met_new_encryption(const Error& error, const model::BucketHistory& history, Instant began) {
  return error.message.contains("came unencrypted") &&
         std::ranges::any_of(history, [began](const model::Exchange& each) {
           return each.request.verb == model::Verb::kSetEncryption &&
                  each.request.sse != model::Sse::kNone && each.ended >= began &&
                  (each.open() || each.answer.status == model::Status::kDone);
         });
}

}  // namespace

Task<Result<model::Answer>> NativeCommands::perform(std::string bucket, model::Request request,
                                                    Buffer bytes,
                                                    const model::BucketHistory* history) {
  model::Answer answer{.status = model::Status::kDone};
  const bool of_tree = request.verb == model::Verb::kRemoveTree;
  const Instant began = errors_ == nullptr ? Instant() : errors_->now();
  const auto done = co_await call('/' + bucket, std::move(request), std::move(bytes), answer);
  if (!done && errors_ != nullptr && !met_new_encryption(done.error(), *history, began))
    errors_->judge_outage("a command on a bucket", began, done.error(), {});
  // Removing a missing tree counts as done. Other errors count as unknown: a part may be gone.
  if (done || (of_tree && done.error().is(Code::kNotFound))) co_return answer;
  if (of_tree) co_return model::Answer{.text = done.error().message};
  // "Too small" counts as unavailable, since clients start while chunk servers are still joining.
  const bool early = done.error().message.starts_with("the cluster is too small");
  if (early || done.error().is(Code::kUnavailable))
    co_return fail(Code::kUnavailable, "{}", done.error().message);
  co_return model::Answer{.status = status_of_error(done.error()), .text = done.error().message};
}

Task<Result<void>> NativeCommands::call(std::string root, model::Request request, Buffer bytes,
                                        model::Answer& answer) {
  using model::Verb;
  const std::string path = root + '/' + request.key;
  const std::string source = root + '/' + request.source;
  const bool overwrite = request.if_none_match.empty();
  nodes::MemorySource from(bytes);
  nodes::MemorySink into;
  switch (request.verb) {
    case Verb::kGet:
      CO_TRY_VOID(co_await client_.get(path, into, {}));
      answer.content = content_of(into.bytes);
      co_return Result<void>();
    case Verb::kPut:
      co_return drop_value(co_await client_.put(path, from, {.overwrite = overwrite}));
    case Verb::kCopy: co_return drop_value(co_await client_.copy(source, path, overwrite));
    case Verb::kMove: co_return drop_value(co_await client_.rename(source, path, !overwrite));
    case Verb::kDelete: co_return drop_value(co_await client_.remove(path, false));
    case Verb::kRemoveTree: co_return drop_value(co_await client_.remove(source, true));
    case Verb::kMoveTree:
      co_return drop_value(co_await client_.rename(directory(source), directory(path), true));
    case Verb::kMakeDirectory:
      co_return drop_value(co_await client_.make_directory(directory(path), false, std::nullopt));
    case Verb::kTruncate: co_return drop_value(co_await client_.truncate(path, *request.length));
    case Verb::kConcatenate:
      co_return drop_value(co_await client_.concatenate(path, std::vector(1, source)));
    case Verb::kOpenAppend: {
      CO_TRY(appender, co_await client_.open_append(path, {.create = false}));
      appender_ = std::move(appender);
      co_return Result<void>();
    }
    case Verb::kAppend: co_return drop_value(co_await appender_->append(bytes));
    case Verb::kSetQuota:
      co_return drop_value(co_await client_.set_quota(
          request.prefix.empty() ? root : root + '/' + directory(request.prefix),
          {.bytes = request.length}));
    case Verb::kRestore:
      co_return co_await procedures::move_back(client_, {"/.trash/" + request.id, path});
    default: co_return co_await list_trash(root, answer);
  }
}

// Leaves out directories, and the empty objects that stand for them. Only a listing of one page is
// atomic.
Task<Result<void>> NativeCommands::list_trash(std::string root, model::Answer& answer) {
  auto page = co_await client_.list("/.trash", "", limits::kListPageMax);
  if (!page && page.error().is(Code::kNotFound)) co_return Result<void>();
  if (!page) co_return fail(page.error());
  if (page->listing.more) co_return fail(Code::kUnknown, "the trash has more than a page");
  for (const metadata::ListEntry& entry : page->listing.entries) {
    const metadata::Attributes& file = entry.attributes;
    if (file.kind != metadata::EntryKind::kFile || !file.removed) continue;
    const auto place = metadata::key_of_path(file.removed->path);
    if (!place || (file.length == 0 && place->key.ends_with('/'))) continue;
    if ('/' + place->bucket == root) answer.items.push_back({.key = place->key, .id = entry.name});
  }
  std::ranges::sort(answer.items, [](const model::ListingItem& a, const model::ListingItem& b) {
    return a.key != b.key ? a.key < b.key : metadata::removed_before(a.id, b.id);
  });
  co_return Result<void>();
}

}  // namespace dogfs::sim
