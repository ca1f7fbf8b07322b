#pragma once
// RoutedRequest: follows referrals until one command or query reaches the group that can execute
// it. In a cluster with one group that takes one step. Lives in the caller's frame.
//
//   for (RoutedRequest way(calls, limit);;) {
//     route = way.route(request);  ask way.group();  if (!way.follow_redirect(response)) break;
//   }

#include <optional>

#include "core/env/event.h"
#include "core/env/task.h"
#include "nodes/transport/metadata_calls.h"

namespace dogfs::nodes {

class RoutedRequest {
 public:
  // `limit` is for all steps together, without the time that requests are in transit.
  RoutedRequest(MetadataCalls& calls, Duration limit);

  // The route for the next step; none in a cluster with one group.
  template <class Request>
  std::optional<metadata::Route> route(const Request& request) {
    if (is_from_other_history()) begin_anew();
    if (!calls_.routes().partitioned()) return std::nullopt;
    if (!key_) begin(route_key(request));
    return metadata::Route{group_, calls_.routes().seen(group_), referrals_};
  }
  // Fetches a log index from the group. A session's first command there must carry such an index.
  Task<Result<void>> greet();
  // Waits for the event, which counts against the time limit. Returns false on timeout.
  Task<bool> wait(Event& event);
  // The limit for the next step.
  Duration left() const;
  bool has_time() const;
  // Whether the last route is from before a recovery or an import. The next route is not.
  bool is_from_other_history() const { return history_ != calls_.world()->history(); }
  GroupId group() const { return group_; }
  Task<Result<MetadataAnswer>> ask(rpc::Method method, std::string message);

  // Whether the answer only says where to ask next. Then the request was not executed.
  bool follow_redirect(const metadata::Response& response);
  bool follow_redirect(const metadata::QueryResponse& response);

 private:
  void begin(RouteKey key);
  void begin_anew();
  void switch_to_group(GroupId group);
  Instant deadline() const;
  bool follows(const metadata::Elsewhere* referral, const Error* error);

  MetadataCalls& calls_;
  Instant deadline_;  // excludes the transit time of `group_`
  const Duration limit_;
  std::optional<RouteKey> key_;  // absent while the request has been sent without a route
  GroupId group_;
  uint32_t referrals_ = 0;
  uint64_t history_ = calls_.world()->history();
  bool begun_ = false;  // a part of the time limit is used up
};

}  // namespace dogfs::nodes
