#include "nodes/transport/routed_request.h"

#include <algorithm>
#include <utility>

#include "core/base/outcome.h"
#include "core/proto/namespace_codec.h"

namespace dogfs::nodes {
namespace {

// The least timeout of a step, so that a step that begins late still gets a chance.
constexpr Duration kStepLimitMin = 200ms;

}  // namespace

RoutedRequest::RoutedRequest(MetadataCalls& calls, Duration limit)
    : calls_(calls),
      deadline_(calls.env().now() + limit - calls.transit_time(kRootGroup)),
      limit_(limit) {}

Instant RoutedRequest::deadline() const { return deadline_ + calls_.transit_time(group_); }

void RoutedRequest::switch_to_group(GroupId group) {
  deadline_ = deadline() - calls_.transit_time(group);
  group_ = group;
}

void RoutedRequest::begin(RouteKey key) {
  key_ = std::move(key);
  switch_to_group(calls_.routes().group_of(*key_));
}

void RoutedRequest::begin_anew() {
  history_ = calls_.world()->history();
  key_.reset();
  referrals_ = 0;
  switch_to_group(kRootGroup);
}

Task<Result<void>> RoutedRequest::greet() {
  const metadata::Question question{.query = metadata::MapQuery{MapVersion(UINT64_MAX)},
                                    .asker = {},
                                    .route = metadata::Route{group_, {}, 0}};
  const auto answer = co_await ask(rpc::Method::kMetadataQuery, proto::encode_query(question));
  if (answer) co_return Result<void>();
  co_return fail(without_doubt(answer.error()));
}

Task<bool> RoutedRequest::wait(Event& event) {
  begun_ = true;
  while (!co_await event.wait_until(deadline()))
    if (calls_.env().now() >= deadline()) co_return false;
  co_return true;
}

Duration RoutedRequest::left() const {
  return begun_ ? std::max(deadline() - calls_.env().now(), kStepLimitMin) : limit_;
}

bool RoutedRequest::has_time() const { return left() > kStepLimitMin; }

Task<Result<MetadataAnswer>> RoutedRequest::ask(rpc::Method method, std::string message) {
  const Duration limit = left();
  begun_ = true;
  return calls_.ask(method, Buffer::take(std::move(message)), limit, group_);
}

bool RoutedRequest::follows(const metadata::Elsewhere* referral, const Error* error) {
  // A request without a route is refused by a partitioned cluster. The refusal lists the groups.
  if (!key_)
    return error != nullptr && error->is(Code::kUnsupported) && calls_.routes().partitioned();
  if (referral == nullptr || referrals_ > metadata::Route::kReferralsMax) return false;
  ++referrals_;
  switch_to_group(calls_.routes().referred(*key_, *referral));
  return true;
}

bool RoutedRequest::follow_redirect(const metadata::Response& response) {
  return response ? follows(std::get_if<metadata::Elsewhere>(&*response), nullptr)
                  : follows(nullptr, &response.error());
}

bool RoutedRequest::follow_redirect(const metadata::QueryResponse& response) {
  if (!response) return follows(nullptr, &response.error());
  const auto* referral = std::get_if<metadata::Referral>(&*response);
  return follows(referral != nullptr ? &referral->to : nullptr, nullptr);
}

}  // namespace dogfs::nodes
