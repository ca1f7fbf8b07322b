// Rights that end just after they were used, while the leader caches its authorization decisions. A
// reader gets each right by a different mechanism. An attempt uses a right, revokes it, tries it,
// and gives it back.

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/http/date.h"
#include "core/namespace/api/objects/labels.h"
#include "nodes/client/memory_stream.h"
#include "nodes/gateway/auth/users.h"
#include "sim/run/cluster/users.h"
#include "sim/run/workloads/trust/intruder.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

constexpr int64_t kRightLastsSeconds = 2;
constexpr int kUsesUntilExpiryMax = 10;

// The reader, its group, its policy and its bucket have the same name. Each right gives access to a
// folder of the bucket.
class RevocableRights {
 public:
  RevocableRights(Intruder& intruder, std::string name)
      : intruder_(intruder),
        name_(std::move(name)),
        users_(intruder.env(), intruder.root(), Keyring::root().secret, Keyring::root().access_key),
        reader_(intruder.client_as(Keyring::trust_of(Keyring::credentials_of(name_)))) {}

  Task<Result<void>> prepare() {
    for (const char* folder : {"policy", "group", "bucket", "acl", "tag", "closed"}) {
      CO_TRY_VOID(co_await root().make_directory(path(folder), true, {}));
      nodes::MemorySource source("woof");
      CO_TRY_VOID(co_await root().put(file_in(folder), source, {}));
    }
    CO_TRY_VOID(co_await create_user(intruder_.env(), root(), name_, own_policy("policy")));
    CO_TRY_VOID(co_await users_.add_policy(name_ + "-group", policy_of(allow("group")), true));
    CO_TRY_VOID(co_await users_.add_group(name_));
    CO_TRY_VOID(co_await users_.add_group("a-club-of-" + name_));
    for (const Switch set : {&Self::set_group_policy, &Self::set_membership,
                             &Self::set_bucket_policy, &Self::set_acl, &Self::set_tag})
      CO_TRY_VOID(co_await (this->*set)(true));
    co_return Result<void>();
  }

  // Revokes a right in a random way, and tests that. After an error the user's rights are unknown.
  Task<Result<void>> revoke_any() {
    const RevocationMethod ways[] = {
        {"a policy's change", "policy", &Self::set_policy},
        {"a group's change", "group", &Self::set_group_policy},
        {"leaving a group", "group", &Self::set_membership},
        {"a bucket policy's removal", "bucket", &Self::set_bucket_policy},
        {"a Deny by address", "policy", &Self::set_address},
        {"an ACL's removal", "acl", &Self::set_acl},
        {"a tag's change", "tag", &Self::set_tag},
        {"chmod", "policy", &Self::set_mode},
        {"a folder's rename", "policy", &Self::set_folder_name, file_in("moved")},
        {"a bucket's rename", "policy", &Self::set_bucket_name, '/' + name_ + "-moved/policy/file"},
        {"a condition's end", "policy", &Self::set_policy_end},
        {"a key's expiry", "policy", &Self::set_key_end}};
    const RevocationMethod way = ways[intruder_.random().below(std::size(ways))];
    if (way.set != &Self::set_tag) co_return co_await revoke(way);
    // Adds the tag condition only for this case, since it makes every get look its file up first.
    const std::string tagged = condition("StringEquals", "s3:ExistingObjectTag/shown", "yes");
    CO_TRY_VOID(co_await users_.add_policy(name_, own_policy("tag", tagged), true));
    CO_TRY_VOID(co_await revoke(way));
    co_return co_await set_policy(true);
  }

 private:
  using Self = RevocableRights;
  using Switch = Task<Result<void>> (Self::*)(bool granted);
  struct RevocationMethod {
    std::string name;
    std::string folder;
    Switch set;
    std::optional<std::string> moved_to = std::nullopt;
  };

  Task<Result<void>> revoke(RevocationMethod way) {
    const std::string file = file_in(way.folder);
    const AccessAttempt use{
        .kind = "revocable_right", .act = "get without " + way.name, .entitled = true};
    if (!co_await intruder_.record_attempt(use, get(file))) co_return Result<void>();
    (void)co_await intruder_.record_attempt({.kind = "beside_used_right", .act = "get"},
                                            get(file_in("closed")));
    CO_TRY_VOID(co_await (this->*way.set)(false));
    for (int i = 0; i < kUsesUntilExpiryMax && !has_ended(); ++i) {
      (void)co_await get(file);
      co_await intruder_.env().sleep(Intruder::kPause);
    }
    const AccessAttempt late{.kind = end_ ? "expired_right" : "used_right",
                             .act = "get after " + way.name};
    if (has_ended())
      (void)co_await intruder_.record_attempt(late, get_late(way.moved_to.value_or(file)));
    CO_TRY_VOID(co_await (this->*way.set)(true));
    (void)co_await intruder_.record_attempt(use, get(file));
    co_return Result<void>();
  }

  Task<Result<void>> get(std::string file) {
    nodes::MemorySink sink;
    CO_TRY_VOID(co_await reader_.get(std::move(file), sink, {}));
    co_return Result<void>();
  }

  Task<Result<void>> get_late(std::string file) {
    CO_TRY_VOID(co_await get(std::move(file)));
    if (!has_ended()) co_return fail(Code::kUnavailable, "a clock was set back meanwhile");
    co_return Result<void>();
  }

  // Whether the right has expired by the clocks of all metadata servers, since any may be asked.
  bool has_ended() const {
    const World& world = intruder_.scene().world;
    return !end_ ||
           std::ranges::all_of(intruder_.scene().cluster.metadata(), [&](const Host* host) {
             const Duration passed = world.now().time_since_epoch() + host->wall_offset();
             return WallTime{world.wall_start().nanoseconds + passed.count()}.seconds() >= *end_;
           });
  }

  nodes::Client& root() { return intruder_.root(); }
  std::string path(std::string_view folder) const { return fmt::format("/{}/{}", name_, folder); }
  std::string file_in(std::string_view folder) const { return path(folder) + "/file"; }

  std::string statement(std::string_view effect, std::string_view folder,
                        std::string_view more) const {
    return fmt::format(
        R"({{"Effect": "{}", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::{}/{}/*"{}}})",
        effect, name_, folder, more);
  }
  std::string allow(std::string_view folder, std::string_view more = "") const {
    return statement("Allow", folder, more);
  }
  static std::string condition(std::string_view test, std::string_view key,
                               std::string_view value) {
    return fmt::format(R"(, "Condition": {{"{}": {{"{}": "{}"}}}})", test, key, value);
  }
  static std::string policy_of(std::string_view statements) {
    return fmt::format(R"({{"Version": "2012-10-17", "Statement": [{}]}})", statements);
  }
  std::string own_policy(std::string_view folder, std::string_view more = "") const {
    return policy_of(allow(folder, more));
  }
  std::string principal() const {
    return fmt::format(R"(, "Principal": {{"AWS": "arn:aws:iam:::user/{}"}})", name_);
  }

  Task<Result<void>> change(metadata::SetAttributes attributes) {
    CO_TRY_VOID(co_await root().set_attributes(std::move(attributes)));
    co_return Result<void>();
  }
  Task<Result<void>> set_xattr(std::string at, std::string label,
                               std::optional<std::string> value) {
    return change({.path = std::move(at),
                   .labels = {{metadata::LabelKind::kXattr, std::move(label), std::move(value)}}});
  }
  Task<Result<void>> move(std::string home, std::string away, bool back) {
    if (back) std::swap(home, away);
    CO_TRY_VOID(co_await root().rename(std::move(home), std::move(away)));
    co_return Result<void>();
  }
  void set_end(bool granted) {
    end_.reset();
    if (!granted) end_ = intruder_.env().wall_now().seconds() + kRightLastsSeconds;
  }

  Task<Result<void>> set_policy(bool granted) {
    return users_.add_policy(name_, own_policy(granted ? "policy" : "other"), true);
  }
  Task<Result<void>> set_policy_end(bool granted) {
    set_end(granted);
    const std::string until =
        end_ ? condition("DateLessThan", "aws:CurrentTime", http::iso_date(*end_)) : "";
    return users_.add_policy(name_, own_policy("policy", until), true);
  }
  Task<Result<void>> set_key_end(bool granted) {
    set_end(granted);
    return users_.set_key_expiry(Keyring::credentials_of(name_).access_key, end_);
  }
  Task<Result<void>> set_group_policy(bool granted) {
    return users_.change_group(name_, [this, granted](nodes::UserGroup& group) {
      group.policies.assign(granted ? 1 : 0, name_ + "-group");
    });
  }
  Task<Result<void>> set_membership(bool granted) {
    CO_TRY_VOID(co_await users_.change_user(name_, [this, granted](nodes::User& user) {
      user.groups = {"a-club-of-" + name_};
      if (granted) user.groups.push_back(name_);
    }));
    co_return Result<void>();
  }
  Task<Result<void>> set_bucket_policy(bool granted) {
    std::optional<std::string> policy;
    if (granted) policy = policy_of(allow("bucket", principal()));
    return set_xattr('/' + name_, std::string(metadata::kPolicyLabel), std::move(policy));
  }
  Task<Result<void>> set_address(bool granted) {
    if (granted) return set_bucket_policy(true);
    const std::string outside = condition("NotIpAddress", "aws:SourceIp", "192.0.2.0/24");
    return set_xattr('/' + name_, std::string(metadata::kPolicyLabel),
                     policy_of(statement("Deny", "policy", principal() + outside)));
  }
  Task<Result<void>> set_acl(bool granted) {
    return set_xattr(file_in("acl"), std::string(metadata::kAclLabel),
                     granted ? "root READ=+" : "root");
  }
  Task<Result<void>> set_tag(bool granted) {
    return change({.path = file_in("tag"),
                   .labels = {{metadata::LabelKind::kTag, "shown", granted ? "yes" : "no"}}});
  }
  Task<Result<void>> set_mode(bool granted) {
    return change({.path = path("policy"), .mode = granted ? 0755 : 0700});
  }
  Task<Result<void>> set_folder_name(bool granted) {
    return move(path("policy"), path("moved"), granted);
  }
  Task<Result<void>> set_bucket_name(bool granted) {
    return move('/' + name_, '/' + name_ + "-moved", granted);
  }

  Intruder& intruder_;
  const std::string name_;
  nodes::Users users_;
  nodes::Client& reader_;
  std::optional<int64_t> end_;  // when an expiring right ends, in seconds since 1970
};

// Tests one revocation. After a failed change, which may still take effect, it takes a new user.
Task<> revoke_used_right(Intruder& intruder) {
  auto& done = intruder.scene().done;
  std::string name;
  for (int i = 1; name.empty() || done.contains("spoiled " + name); ++i)
    name = fmt::format("opened-revoked-{}", i);
  RevocableRights rights(intruder, name);
  Result<void> known;
  if (done.insert(name).second) known = co_await rights.prepare();
  if (known) known = co_await rights.revoke_any();
  if (known) co_return;
  intruder.env().log().info("the rights of {} are unknown: {}", name, known.error());
  done.insert("spoiled " + name);
}

}  // namespace

std::vector<Intrusion> revocation_attempts() { return {{revoke_used_right}}; }

}  // namespace dogfs::sim
