#include "core/s3/policy/policy.h"

#include <algorithm>

#include "core/http/headers.h"
#include "core/s3/policy/policy_document.h"

namespace dogfs::s3 {
namespace {

Match match_principals(const PolicyPrincipals& principals, const PolicyInput& question) {
  const bool named = principals.everybody ||
                     std::ranges::count(principals.names, question.user) > 0 ||
                     std::ranges::count(principals.ids, question.user_id) > 0;
  if (!named && principals.incomplete) return Match::kUnknown;
  return match_if(named != principals.negated);
}

Match match_element(const PolicyElement& element, std::string_view text,
                    PolicyEvaluation& evaluation) {
  Match out = element.incomplete ? Match::kUnknown : Match::kNo;
  for (const PolicyPattern& pattern : element.patterns) {
    out = std::max(out, pattern.matches(text, evaluation));
    if (out == Match::kYes) break;
  }
  return negated_if(element.negated, out);
}

// Matches the statement's principals and actions. `action` must be in lower case.
Match match_caller(const PolicyStatement& statement, const PolicyInput& question,
                   std::string_view action, PolicyEvaluation& evaluation) {
  const Match principals = match_principals(statement.principals, question);
  if (principals == Match::kNo) return principals;
  return std::min(principals, match_element(statement.actions, action, evaluation));
}

Match match_resource(const PolicyStatement& statement, const PolicyInput& question,
                     PolicyEvaluation& evaluation) {
  evaluation.take_bytes_read();  // discards the counts of earlier matches
  const Match out = match_element(statement.resources, question.resource, evaluation);
  if (question.resource_read) question.resource_read(evaluation.take_bytes_read());
  return out;
}

Match match_statement(const PolicyStatement& statement, const PolicyInput& question,
                      std::string_view action, PolicyEvaluation& evaluation) {
  Match out = match_caller(statement, question, action, evaluation);
  if (out != Match::kNo) out = std::min(out, match_resource(statement, question, evaluation));
  for (const PolicyCondition& condition : statement.conditions)
    if (out != Match::kNo) out = std::min(out, condition.holds(evaluation));
  return statement.incomplete ? std::min(out, Match::kUnknown) : out;
}

Result<Policy> refuse_if_flawed(Policy policy) {
  if (policy.flaw().empty()) return policy;
  return refuse(ErrorCode::kMalformedPolicy, "{}", policy.flaw());
}

}  // namespace

Policy::Policy(PolicyDocument document)
    : document_(std::make_shared<const PolicyDocument>(std::move(document))) {}

Result<Policy> Policy::parse_user_policy(std::string_view json) {
  return refuse_if_flawed(load_user_policy(json, ""));
}

Result<Policy> Policy::parse_bucket_policy(std::string_view json, std::string_view bucket) {
  return refuse_if_flawed(load_bucket_policy(json, std::string(bucket)));
}

Policy Policy::load_user_policy(std::string_view json, std::string name) {
  return Policy(read_policy_document(json, std::move(name), false));
}

Policy Policy::load_bucket_policy(std::string_view json, std::string bucket) {
  return Policy(read_policy_document(json, std::move(bucket), true));
}

const std::string& Policy::name() const { return document_->name; }

const std::string& Policy::flaw() const { return document_->flaw; }

const std::vector<NamedPrincipal>& Policy::principals() const { return document_->principals; }

PolicyRuling Policy::rule(const PolicyInput& question) const {
  if (!document_->readable) return {.decision = PolicyDecision::kDenied, .in_doubt = true};
  const std::string action = http::lower_case(question.action);
  PolicyEvaluation evaluation(question.facts);
  PolicyRuling out;
  size_t number = 0;
  for (const PolicyStatement& statement : document_->statements) {
    ++number;
    if (statement.allows && out.decision == PolicyDecision::kAllowed) continue;
    const Match match = match_statement(statement, question, action, evaluation);
    if (!statement.allows && match != Match::kNo)
      return {PolicyDecision::kDenied, number, statement.sid, match == Match::kUnknown};
    if (match == Match::kYes) out = {PolicyDecision::kAllowed, number, statement.sid};
  }
  return out;
}

bool Policy::needs_object_tags(const PolicyInput& question) const {
  PolicyEvaluation evaluation(question.facts);
  return std::ranges::any_of(document_->statements, [&](const PolicyStatement& statement) {
    return statement.uses_object_tags &&
           match_caller(statement, question, http::lower_case(question.action), evaluation) !=
               Match::kNo;
  });
}

bool Policy::is_public() const {
  const auto is_open = [](const PolicyStatement& statement) {
    return statement.allows && statement.principals.everybody &&
           std::ranges::none_of(statement.conditions, &PolicyCondition::restricts_public_access);
  };
  return document_->of_bucket && std::ranges::any_of(document_->statements, is_open);
}

}  // namespace dogfs::s3
