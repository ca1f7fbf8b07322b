#include "nodes/gateway/import/follow/standby_role.h"

#include <utility>

#include "core/namespace/api/path.h"
#include "nodes/client/directory_pages.h"
#include "nodes/gateway/objects/users_records.h"

namespace dogfs::nodes {
namespace {

struct RoleChange {
  std::function<Result<void>(FollowRole&)> change;
  FollowRole role = {};
  Result<void> verdict;

  // Runs again whenever the bucket has changed before the log entry.
  Task<s3::Result<>> admit(ObjectRequest& request) {
    role = FollowRole::of(request.bucket->info.labels);
    ++role.turn;
    verdict = change(role);
    co_return to_s3_error(verdict);
  }

  LabelChanges changes() const {
    LabelChanges out;
    out.labels.push_back({metadata::LabelKind::kXattr, std::string(kFollowRoleLabel), role.text()});
    if (!role.follows())
      out.labels.push_back({metadata::LabelKind::kXattr, std::string(kFollowProgressLabel), {}});
    return out;
  }
};

}  // namespace

std::string as_former_primary(std::string_view identity) { return fmt::format("was:{}", identity); }

// A name in the list whose bucket does not follow is harmless, so the list is changed first when a
// bucket begins to follow, and last when it ends.
Task<Result<BucketPointer>> begin_follow_turn(Client& client, ObjectStore& objects,
                                              std::string bucket,
                                              std::function<Result<void>(FollowRole&)> change) {
  RoleChange step;
  step.change = std::move(change);
  ObjectRequest request{.bucket_name = bucket,
                        .admit = [&step](ObjectRequest& asked) { return step.admit(asked); }};
  auto done = from_s3(co_await objects.admit_with_fresh_settings(request));
  if (UsersRecords records(client);
      done && step.role.follows() && !co_await records.read(std::string(kFollowedKind), bucket)) {
    const auto listed = co_await records.add(std::string(kFollowedKind), {bucket, "", {}});
    if (!listed && !listed.error().is(Code::kExists)) co_return fail(listed.error());
  }
  if (done) done = from_s3(co_await objects.change_bucket(request, [&] { return step.changes(); }));
  CO_TRY_VOID(step.verdict);
  if (!done) co_return fail(done.error().in(metadata::shown(bucket)));
  if (!step.role.follows()) std::ignore = co_await unlist_followed_bucket(client, bucket);
  co_return request.bucket;
}

Task<Result<void>> unlist_followed_bucket(Client& client, std::string bucket) {
  UsersRecords records(client);
  const auto removed = co_await records.remove(std::string(kFollowedKind), std::move(bucket));
  co_return removed || !removed.error().is(Code::kNotFound) ? removed : Result<void>();
}

Task<Result<void>> promote_bucket(Env& env, Client& client, std::string bucket) {
  ObjectStore objects(env, client);
  const auto promote = [&bucket](FollowRole& role) -> Result<void> {
    if (!role.follows() && !role.is_promoted)
      return fail(Code::kPrecondition, "{} follows no other store; see: dogfs import status",
                  metadata::shown(bucket));
    if (role.follows() && !role.lineage.empty())
      role.lineage = {as_former_primary(role.lineage[0])};
    role = {.turn = role.turn,
            .lineage = role.lineage,
            .is_promoted = true,
            .former_source = role.follows() ? role.source : role.former_source};
    return {};
  };
  CO_TRY_VOID(co_await begin_follow_turn(client, objects, bucket, promote));
  co_return Result<void>();
}

Task<Result<void>> demote_bucket(Env& env, Client& client, std::string bucket) {
  ObjectStore objects(env, client);
  const auto demote = [&bucket](FollowRole& role) -> Result<void> {
    if (role.follows())
      return fail(Code::kPrecondition, "{} follows {} already", metadata::shown(bucket),
                  metadata::shown(role.source));
    role = {.turn = role.turn};
    return {};
  };
  CO_TRY_VOID(co_await begin_follow_turn(client, objects, bucket, demote));
  co_return Result<void>();
}

Task<Result<std::vector<std::string>>> list_promoted_buckets(Client& client) {
  std::vector<std::string> names;
  metadata::ListQuery query{.path = "/", .after = {}};
  query.labels = {std::string(kFollowRoleLabel)};
  for (DirectoryPages pages(client, query); !pages.at_end();) {
    CO_TRY(entries, co_await pages.next());
    for (const metadata::ListEntry& entry : entries)
      if (FollowRole::of(entry.attributes.inode.labels).is_promoted) names.push_back(entry.name);
  }
  co_return names;
}

}  // namespace dogfs::nodes
