#include "nodes/client/tree_steps.h"

#include <algorithm>
#include <set>

#include "core/env/nursery.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/path.h"
#include "core/namespace/api/posix/acl.h"
#include "nodes/client/directory_pages.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kStepsAtOnce = 16;

// The path of the file that stores the S3 object "DIRECTORY/", whose key ends with a slash.
std::string directory_marker_of(std::string_view directory) {
  return fmt::format("{}/{}", directory, metadata::kLastPiece);
}

// Moves one tree file by file, or removes it if there is no target.
class TreeSteps {
 public:
  TreeSteps(Env& env, Client& client) : env_(env), client_(client) {}

  Task<Result<Changed>> run(std::string from, std::string to) {
    const auto done = co_await take_directory(from, std::move(to));
    if (done) co_return last_;
    if (!last_.position) co_return fail(done.error());
    Error cause = done.error();
    const bool is_conflict =
        cause.is(Code::kPrecondition) || cause.is(Code::kExists) || cause.is(Code::kNotFound);
    // The reason of the last step, such as kNotEmpty, would say that nothing was applied.
    if (is_conflict && !cause.is(ErrorReason::kWeakerBlocks))
      cause.reason = ErrorReason::kChangedMeanwhile;
    co_return fail(Code::kUnknown, cause, "only a part of {} is done: {}", metadata::shown(from),
                   cause.message);
  }

 private:
  // A file that has vanished meanwhile is not an error.
  Result<void> note(const Result<Changed>& step) {
    if (step) last_.position = std::max(last_.position, step->position);
    if (step || step.error().is(Code::kNotFound)) return {};
    return fail(step.error());
  }

  Task<Result<void>> take_directory(std::string from, std::string to) {
    const auto source = co_await client_.attributes(from);
    if (!source) co_return note(fail(source.error()));
    const auto quota = co_await client_.use(from);
    if (!to.empty()) CO_TRY_VOID(co_await make_target(from, to, *source));
    CO_TRY_VOID(co_await take_entries(from, to));
    // Fail if others have stored files in the directory meanwhile, so that no key is handled twice.
    metadata::Remove removal{.path = from, .forever = true};
    if (slashes_taken_.erase(directory_marker_of(from)) > 0) removal.version.emplace();
    CO_TRY_VOID(note(co_await client_.remove(std::move(removal))));
    if (to.empty()) co_return Result<void>();
    co_return co_await copy_directory_settings(from, to, *source,
                                               quota ? quota->use.quota : metadata::Quota());
  }

  // Creates the target directory of a move. If S3 keys merely implied the source, the target is
  // implied, too, and the marker object "DIRECTORY/" moves along.
  Task<Result<void>> make_target(std::string from, std::string to, metadata::Attributes source) {
    const bool implied =
        has_label(source.inode.labels, metadata::kImpliedLabel) && to.rfind('/') > 0;
    CO_TRY_VOID(note(co_await client_.make_directory(
        {.path = to, .parents = true, .policy = {}, .implied = implied})));
    // Set the permissions before the files arrive, so that private files are never exposed.
    if (source.inode.mode) {
      *source.inode.mode |= 0700;
      CO_TRY_VOID(co_await copy_attributes(to, std::move(source)));
    }
    if (!implied) co_return Result<void>();
    const auto moved = co_await client_.rename(
        metadata::Rename{directory_marker_of(from), directory_marker_of(to)});
    if (moved) slashes_taken_.insert(directory_marker_of(from));
    co_return note(moved);
  }

  Task<Result<void>> copy_directory_settings(std::string from, std::string to,
                                             metadata::Attributes source, metadata::Quota quota) {
    const auto level = static_cast<uint32_t>(std::ranges::count(from, '/')) + 1;
    metadata::Layout layout;
    if (source.layout_from.policy == level) layout.policy = source.policy;
    if (source.layout_from.block_bytes == level) layout.block_bytes = source.block_bytes;
    if (source.layout_from.cell_bytes == level) layout.cell_bytes = source.cell_bytes;
    if (source.layout_from.content_mode == level) layout.content_mode = source.content_mode;
    if (source.layout_from.encryption_key == level) layout.encryption_key = source.encryption_key;
    if (layout != metadata::Layout())
      CO_TRY_VOID(note(co_await client_.set_layout(to, layout, false)));
    if (quota != metadata::Quota()) CO_TRY_VOID(note(co_await client_.set_quota(to, quota)));
    co_return co_await copy_attributes(std::move(to), std::move(source));
  }

  Task<Result<void>> copy_attributes(std::string to, metadata::Attributes source) {
    metadata::SetAttributes change{
        .path = to, .mode = source.inode.mode, .modified = source.modified};
    change.protection = copy_protection_change(source.inode);
    if (!source.inode.owner.empty()) change.owner = source.inode.owner;
    if (!source.inode.group.empty()) change.group = source.inode.group;
    for (const metadata::Label& label : source.inode.labels)
      if (!label.name.starts_with("s3."))
        change.labels.push_back({label.kind, label.name, label.value});
    co_return note(co_await client_.set_attributes(std::move(change)));
  }

  Task<Result<void>> take_entries(std::string from, std::string to) {
    for (DirectoryPages pages(client_, from); !pages.at_end();) {
      const auto entries = co_await pages.next();
      if (!entries) co_return note(fail(entries.error()));
      Page page{.from = from, .to = to, .entries = *entries};
      co_await nursery(env_, [&](Nursery& children) {
        for (size_t i = 0; i < kStepsAtOnce; ++i) children.spawn(take_files(page));
        return children.join();
      });
      CO_TRY_VOID(page.outcome);
      for (const metadata::ListEntry& entry : *entries)
        if (entry.attributes.kind == metadata::EntryKind::kDirectory)
          CO_TRY_VOID(co_await take_directory(from + '/' + entry.name, page.target_of(entry.name)));
    }
    co_return Result<void>();
  }

  struct Page {
    const std::string& from;
    const std::string& to;
    const std::vector<metadata::ListEntry>& entries;
    size_t next = 0;
    Result<void> outcome;
    std::string target_of(const std::string& name) const {
      return to.empty() ? "" : to + '/' + name;
    }
  };
  Task<> take_files(Page& page) {
    while (page.outcome && page.next < page.entries.size()) {
      const metadata::ListEntry& entry = page.entries[page.next++];
      if (entry.attributes.kind != metadata::EntryKind::kFile) continue;
      const std::string path = page.from + '/' + entry.name;
      if (entry.name == metadata::kLastPiece) slashes_taken_.insert(path);
      auto step = page.to.empty()
                      ? client_.remove(path, false)
                      : client_.rename(metadata::Rename{path, page.target_of(entry.name)});
      if (auto noted = note(co_await std::move(step)); !noted) page.outcome = std::move(noted);
    }
  }

  Env& env_;
  Client& client_;
  Changed last_;
  std::set<std::string>
      slashes_taken_;  // directory_marker_of() each directory being moved or removed
};

}  // namespace

Task<Result<Changed>> remove_file_by_file(Env& env, Client& client, std::string path) {
  TreeSteps steps(env, client);
  co_return co_await steps.run(std::move(path), "");
}

Task<Result<Changed>> move_file_by_file(Env& env, Client& client, metadata::Rename operation,
                                        Error refusal) {
  CO_TRY(source, co_await client.attributes(operation.from));
  if (source.kind != metadata::EntryKind::kDirectory) co_return fail(std::move(refusal));
  TreeSteps steps(env, client);
  co_return co_await steps.run(std::move(operation.from), std::move(operation.to));
}

}  // namespace dogfs::nodes
