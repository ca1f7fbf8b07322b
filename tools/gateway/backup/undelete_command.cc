#include "tools/gateway/backup/undelete_command.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "core/base/words.h"
#include "nodes/backup/store/s3_store.h"
#include "nodes/backup/store/store_lock.h"
#include "tools/dogfs/cli/output.h"
#include "tools/gateway/backup/store_session.h"

namespace dogfs::tool {
namespace {

constexpr size_t kUndeletionsAtOnce = 8;

struct UndeleteRequest {
  StoreRequest store;
  bool dry_run = false;
};

// A backup that ran while delete markers hid others has a number that is too low, so restores and
// prunes would take it for old. That backup and all later backups get new numbers.
Task<Result<void>> renumber_later_backups(backup::Repository& repository) {
  CO_TRY(all, co_await repository.manifests());
  std::erase_if(all.intact,
                [&](const auto& one) { return one.taken > repository.env().wall_now(); });
  std::ranges::sort(all.intact, {},
                    [](const auto& one) { return std::pair(one.taken, one.number); });
  std::map<ClusterId, uint64_t> highest;
  std::set<uint64_t> used;
  for (backup::Manifest& manifest : all.intact) {
    if (!used.insert(manifest.number).second || manifest.number < highest[manifest.cluster]) {
      const uint64_t before = std::exchange(manifest.number, ++all.last_number);
      const std::string name =
          fmt::format("backups/{:010}-{}", manifest.number, repository.new_name());
      CO_TRY_VOID(co_await repository.put_document(name, backup::encode_manifest(manifest)));
      CO_TRY_VOID(co_await repository.store().remove(manifest.object));
      repository.options().notice(
          fmt::format("the later backup {} is now backup {}", before, manifest.number));
    }
    highest[manifest.cluster] = manifest.number;
  }
  CO_TRY_VOID(co_await repository.manifests());
  if (!all.intact.empty()) CO_TRY_VOID(co_await repository.put_catalog());
  co_return Result<void>();
}

// Undeletes the manifests before their data packs. After an interruption, a prune then sees damaged
// backups and stops, instead of deleting packs that look unused.
Task<Result<void>> remove_delete_markers(StoreSession& session, bool dry_run, uint64_t& objects) {
  backup::S3Store& bucket = *session.bucket();
  for (const char* name_prefix : {"format", "backups/", "packs/"}) {
    CO_TRY(hidden, co_await bucket.list_hidden(name_prefix));
    std::erase_if(hidden, [](const backup::S3Store::HiddenObject& object) {
      return object.name != "format" && !backup::is_own_object(object.name);
    });
    objects += hidden.size();
    if (dry_run) continue;
    const auto reveal = [&](size_t i) { return bucket.remove_markers(hidden[i]); };
    CO_TRY_VOID(co_await backup::try_each(session.repository().env(), kUndeletionsAtOnce,
                                          hidden.size(), reveal));
  }
  if (!dry_run) CO_TRY_VOID(co_await renumber_later_backups(session.repository()));
  co_return Result<void>();
}

Task<Result<void>> undelete_store(StoreSession& session, Output& output, bool dry_run) {
  if (session.bucket() == nullptr)
    co_return fail(Code::kInvalid, "a local directory has no delete markers; name an S3 store");
  uint64_t objects = 0;
  backup::StoreLock lock(session.repository());
  const auto work = [&](Nursery&) { return remove_delete_markers(session, false, objects); };
  CO_TRY_VOID(co_await (dry_run ? remove_delete_markers(session, true, objects)
                                : lock.hold("an undelete", work)));
  output.object({{"objects", objects}, {"dry_run", dry_run}});
  output.line(fmt::format("{}{} brought back{}", dry_run ? "without --dry-run: " : "",
                          counted(objects, "object"),
                          dry_run ? "" : "; now run dogfs backup verify"));
  co_return Result<void>();
}

}  // namespace

void add_backup_undelete_command(CLI::App& group, Output& output) {
  const auto request = std::make_shared<UndeleteRequest>();
  Command command(group, "undelete", "Bring back deleted backups in a bucket with versions");
  output.add_json_option(command.app());
  request->store.add_options(command.argument("STORE", request->store.address, kStoreHelp));
  command.flag("--dry-run", request->dry_run, "Only count the objects that delete markers hide")
      .on_run([&output, request] {
        run_with_store(output, request->store, [&](StoreSession& session) {
          return undelete_store(session, output, request->dry_run);
        });
      });
}

}  // namespace dogfs::tool
