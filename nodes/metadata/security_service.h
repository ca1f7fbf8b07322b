#pragma once
// SecurityService: the leader's answers to what operators ask about trust
// (nodes/client/security_admin.h). Each change has a plan, which names who would be locked out.
// Owned by the metadata node; one thread.

#include "core/proto/messages.h"
#include "nodes/metadata/security/trust/enrolment.h"

namespace dogfs::proto {
class ChangeTrustRequest;
}

namespace dogfs::nodes {

class RevocationCost;

class SecurityService {
 public:
  SecurityService(Env& env, MetadataGroup& group, const RaftPeers& peers, TrustStore& book,
                  const Enrolment& enrolment, RevocationCost& cost)
      : env_(env), group_(group), peers_(peers), book_(book), enrolment_(enrolment), cost_(cost) {}

  void register_with(rpc::Server& server);

 private:
  using Request = proto::ChangeTrustRequest;
  using Plan = proto::ChangeTrustReply;

  Task<Result<rpc::Reply>> change(rpc::Call call);
  Task<Result<std::vector<std::string>>> cost_of(trust::Principal caller, Request request,
                                                 trust::State before);
  Result<void> decide(const trust::Principal& caller, const Request& request, trust::State& state,
                      Plan& plan);
  Result<void> install(const trust::Principal& caller, std::string_view bytes, trust::State& state,
                       Plan& plan) const;
  Result<void> set_mode(uint32_t number, trust::State& state, Plan& plan) const;
  Result<void> reply_with_bootstrap_secrets(bool next, const trust::State& state, Plan& plan);
  void retire(trust::State& state, Plan& plan) const;
  std::vector<const placement::Node*> members() const;
  void report(Plan& reply) const;

  Env& env_;
  MetadataGroup& group_;
  const RaftPeers& peers_;
  TrustStore& book_;
  const Enrolment& enrolment_;
  RevocationCost& cost_;
};

}  // namespace dogfs::nodes
