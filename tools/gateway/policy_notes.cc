#include "tools/gateway/policy_notes.h"

#include <algorithm>
#include <map>
#include <optional>

#include "core/env/deadline.h"
#include "core/env/env.h"
#include "core/namespace/api/objects/labels.h"
#include "core/rpc/waits.h"
#include "nodes/client/directory_pages.h"
#include "nodes/gateway/auth/users.h"

namespace dogfs::tool {
namespace {

constexpr int kPolicyRoundTripsMax = 16;
constexpr size_t kPolicyNotesMax = 20;
constexpr std::string_view kUntilReplaced =
    "Until it is replaced, a Deny in doubt denies and an Allow in doubt allows nothing";

// The bucket's name for a suggested shell command, or "BUCKET" if it has unusual characters.
std::string bucket_argument(std::string_view name) {
  const bool plain = name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-") == name.npos;
  return std::string(plain ? name : "BUCKET");
}

class PolicyScan {
 public:
  explicit PolicyScan(Context context)
      : client_(context.client), users_(context.env, context.client, "") {}

  Task<Result<void>> run() {
    CO_TRY_VOID(co_await check_user_policies());
    metadata::ListQuery query{.path = "/", .after = {}};
    query.labels = {std::string(metadata::kPolicyLabel)};
    for (nodes::DirectoryPages pages(client_, query); !pages.at_end();) {
      CO_TRY(entries, co_await pages.next());
      for (const metadata::ListEntry& entry : entries) {
        const auto text = find_label(entry.attributes.inode.labels, metadata::LabelKind::kXattr,
                                     metadata::kPolicyLabel);
        if (text && !text->empty() && entry.attributes.kind == metadata::EntryKind::kDirectory)
          CO_TRY_VOID(co_await check_bucket(s3::Policy::load_bucket_policy(*text, entry.name)));
      }
    }
    co_return Result<void>();
  }

  std::vector<std::string> notes() const {
    std::vector<std::string> out = notes_;
    if (omitted_ > 0) out.push_back(fmt::format("more access policies to replace: {}", omitted_));
    return out;
  }

 private:
  void add(std::string note) {
    if (notes_.size() < kPolicyNotesMax)
      notes_.push_back(std::move(note));
    else
      ++omitted_;
  }

  Task<Result<void>> check_user_policies() {
    CO_TRY(policies, co_await users_.list_policies());
    for (const nodes::UserPolicy& stored : policies) {
      const s3::Policy policy = s3::Policy::load_user_policy(stored.text, stored.name);
      if (policy.flaw().empty()) continue;
      add(
          fmt::format("the access policy {0} cannot be enforced as written. {1}. {2}: "
                      "dogfs admin user-policy add {0} FILE --replace",
                      stored.name, policy.flaw(), kUntilReplaced));
    }
    co_return Result<void>();
  }

  Task<Result<void>> check_bucket(s3::Policy policy) {
    const std::string command =
        fmt::format("aws s3api put-bucket-policy --bucket {} --policy file://FILE",
                    bucket_argument(policy.name()));
    if (!policy.flaw().empty()) {
      add(fmt::format("the policy of the bucket {} cannot be enforced as written. {}. {}: {}",
                      policy.name(), policy.flaw(), kUntilReplaced, command));
      co_return Result<void>();
    }
    if (!policy.principals().empty() && !ids_) {
      CO_TRY(users, co_await users_.list_users());
      ids_.emplace();
      for (const nodes::User& user : users) ids_->emplace(user.name, user.id);
    }
    for (const s3::NamedPrincipal& principal : policy.principals()) {
      const auto user = ids_->find(principal.name);
      if (user != ids_->end() && (principal.id.empty() || principal.id == user->second)) continue;
      add(
          fmt::format("the policy of the bucket {} names a user who does not exist. {}: {}. "
                      "Replace it: {}",
                      policy.name(), principal.place,
                      principal.id.empty() ? principal.name : principal.id, command));
      break;
    }
    co_return Result<void>();
  }

  nodes::Client& client_;
  nodes::Users users_;
  std::optional<std::map<std::string, std::string>> ids_;  // user ids by name, loaded lazily
  std::vector<std::string> notes_;
  size_t omitted_ = 0;
};

}  // namespace

Task<std::vector<std::string>> policy_notes(Context context) {
  PolicyScan survey(context);
  // Time one read, so that the scan's timeout scales with the cluster's latency.
  const Instant asked = context.env.now();
  std::ignore = co_await within(context.env, waits::kAnswer, context.client.stat("/"));
  const Duration limit = waits::kOpinion + (kPolicyRoundTripsMax * (context.env.now() - asked));
  const auto done = co_await within(context.env, std::min(limit, waits::kOperation), survey.run());
  std::vector<std::string> notes = survey.notes();
  // Stay quiet on kDenied: an ordinary user is not allowed to read the policies.
  if (!done && !done.error().is(Code::kDenied))
    notes.push_back("not all access policies were checked: " + done.error().message);
  co_return notes;
}

}  // namespace dogfs::tool
