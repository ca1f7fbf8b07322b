#include "nodes/gateway/objects/lifecycle_sweeper.h"

#include <algorithm>

#include "core/env/telemetry.h"
#include "core/namespace/path.h"
#include "nodes/client/directory_pages.h"
#include "nodes/gateway/objects/bucket_labels.h"
#include "nodes/gateway/objects/internal_call.h"
#include "nodes/gateway/objects/multipart.h"
#include "nodes/gateway/objects/object_versions.h"
#include "nodes/gateway/objects/users_records.h"
#include "nodes/gateway/objects/version_walk.h"

namespace dogfs::nodes {
namespace {

// One pass over one bucket.
class BucketSweep {
 public:
  BucketSweep(S3Call& call, int64_t day, int64_t now) : call_(call), day_(day), now_(now) {}

  Task<s3::Result<>> run() {
    CO_TRY_VOID(co_await read_rules());
    CO_TRY(uploads, co_await s3api::open_uploads(call_, ""));
    for (const auto& [name, upload] : uploads) {
      const s3::Expiry expiry = rules_.of_upload(name.first, modified_of(upload));
      if (expiry.at <= now_ && co_await s3api::remove_upload(call_, name.second))
        note("s3:AbortMultipartUpload", name.first, expiry);
    }
    for (const std::string& prefix : prefixes()) CO_TRY_VOID(co_await walk(prefix));
    co_return s3::Result<>();
  }

 private:
  // Again every second: who takes a rule back does not wait for the end of a long pass.
  Task<s3::Result<>> read_rules() {
    if (read_at_ && call_.env.now() - *read_at_ < 1s) co_return s3::Result<>();
    read_at_ = call_.env.now();
    CO_TRY(document, co_await bucket_label(call_, std::string(kLifecycleLabel)));
    rules_ = s3::read_lifecycle(document).value_or(s3::Lifecycle());
    rules_.day = day_;
    co_return s3::Result<>();
  }

  // Of the rules that end objects; none begins with another.
  std::vector<std::string> prefixes() const {
    std::set<std::string> all;
    for (const s3::LifecycleRule& rule : rules_.rules)
      if (rule.days || rule.date || rule.lone_markers || rule.noncurrent_days)
        all.insert(rule.prefix);
    std::vector<std::string> out;
    for (const std::string& prefix : all)
      if (out.empty() || !prefix.starts_with(out.back())) out.push_back(prefix);
    return out;
  }

  // Listings have no tags: they only tell which keys are worth a closer look.
  Task<s3::Result<>> walk(std::string prefix) {
    VersionWalk keys(call_, {.prefix = std::move(prefix)});
    for (;;) {
      CO_TRY(item, co_await keys.next());
      if (!item) co_return s3::Result<>();
      CO_TRY_VOID(co_await read_rules());
      bool due = false;
      for (size_t i = 0; i < item->versions.size(); ++i)
        due = due || expiry_of(*item, i, std::nullopt).at <= now_;
      if (due) CO_TRY_VOID(co_await expire(item->key));
    }
  }

  s3::Expiry expiry_of(const VersionWalk::Item& item, size_t i,
                       std::optional<std::vector<s3::Tag>> tags) const {
    const auto& versions = item.versions;
    const s3::LifecycleObject object{item.key, versions[i].length, std::move(tags)};
    if (i > 0) return rules_.of_former(object, modified_of(versions[i - 1]), i - 1);
    if (!is_marker(versions[0])) return rules_.of_current(object, modified_of(versions[0]));
    return versions.size() == 1 ? rules_.of_lone_marker(item.key, modified_of(versions[0]))
                                : s3::Expiry();
  }

  // What is refused stays for the next pass: it is locked, or was changed meanwhile.
  Task<s3::Result<>> expire(std::string key) {
    CO_TRY(all, co_await all_versions(call_, key));
    VersionWalk::Item item{.key = key, .versions = {}};
    for (const FoundObject& one : all) item.versions.push_back(one.attributes);
    for (size_t i = all.size(); i-- > 0;) {
      if (expiry_of(item, i, std::nullopt).at > now_) continue;
      const auto whole = co_await call_.client.stat(all[i].path);
      if (!whole) continue;
      const s3::Expiry expiry = expiry_of(item, i, tags_of(whole->attributes.inode.labels));
      if (expiry.at > now_) continue;
      if (i == 0 && !is_marker(all[i].attributes)) {
        if (co_await remove_key(call_, key, all[i], true)) note("s3:DeleteObject", key, expiry);
      } else if (co_await call_.client.remove(
                     metadata::Remove{.path = all[i].path,
                                      .forever = true,
                                      .version = all[i].attributes.version()})) {
        note("s3:DeleteObjectVersion", key, expiry);
        co_await prune(call_, all[i].path);
      }
    }
    co_return s3::Result<>();
  }

  void note(std::string_view action, const std::string& key, const s3::Expiry& expiry) const {
    if (Telemetry* telemetry = call_.env.telemetry())
      telemetry->audit({.from = "lifecycle",
                        .action = action,
                        .path = call_.bucket_path() + '/' + key,
                        .detail = expiry.rule,
                        .outcome = "ok"});
  }

  S3Call& call_;
  const int64_t day_;
  const int64_t now_;
  s3::Lifecycle rules_;
  std::optional<Instant> read_at_;
};

Task<Result<std::vector<std::string>>> buckets_with_lifecycle(Client& client) {
  std::vector<std::string> out;
  metadata::ListQuery query{.path = "/", .after = {}, .limit = 100};
  query.labels = {std::string(kLifecycleLabel)};
  for (DirectoryPages pages(client, query); !pages.at_end();) {
    CO_TRY(entries, co_await pages.next());
    for (const metadata::ListEntry& entry : entries)
      if (!entry.attributes.inode.labels.empty()) out.push_back(entry.name);
  }
  co_return out;
}

}  // namespace

int64_t LifecycleSweeper::interval() const { return std::max<int64_t>(day_ / 24, 1); }

Task<> LifecycleSweeper::run() {
  for (;;) {
    co_await env_.sleep(std::chrono::seconds(std::min<int64_t>(interval(), 60)));
    if (const auto swept = co_await sweep(); !swept)
      env_.log().info("lifecycles wait: {}", swept.error());
  }
}

// The turn is a record that is made anew; the leader says when. Nothing: another gateway had it.
Task<Result<std::optional<int64_t>>> LifecycleSweeper::take_turn() {
  UsersRecords records(client_);
  const int64_t now = env_.wall_now().seconds();
  if (const auto last = co_await records.read("turns", "lifecycle")) {
    if (std::abs(now - last->made.seconds()) < interval()) co_return std::nullopt;
    CO_TRY_VOID(co_await records.remove("turns", "lifecycle"));
  }
  CO_TRY_VOID(co_await records.add("turns", {.name = "lifecycle"}));
  CO_TRY(own, co_await records.read("turns", "lifecycle"));
  co_return std::min(now, own.made.seconds());
}

Task<Result<void>> LifecycleSweeper::sweep() {
  CO_TRY(buckets, co_await buckets_with_lifecycle(client_));
  if (buckets.empty()) co_return Result<void>();
  CO_TRY(now, co_await take_turn());
  if (!now) co_return Result<void>();
  for (const std::string& name : buckets) {
    InternalCall bucket(env_, client_, name, "");
    BucketSweep pass(bucket.call, day_, *now);
    if (const auto swept = co_await pass.run(); !swept)
      env_.log().warning("the lifecycle of {} waits for the next pass: {}", metadata::shown(name),
                         swept.error().message);
  }
  co_return Result<void>();
}

}  // namespace dogfs::nodes
