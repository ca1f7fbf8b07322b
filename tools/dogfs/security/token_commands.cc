// `dogfs admin token`: join tokens for servers.

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/text/quantity.h"
#include "tools/dogfs/security/security_commands.h"
#include "tools/dogfs/security/security_view.h"

namespace dogfs::tool {
namespace {

// Creates a join token, and prints only the token, so that scripts can capture it.
Task<Result<void>> create_token(SecuritySession session) {
  constexpr uint64_t kSecondsMax = uint64_t{365} * 24 * 3600;  // the cluster caps it further
  const SecurityRequest& request = session.request;
  if (request.role != "chunk" && request.role != "meta")
    co_return fail(Code::kInvalid, "give --role chunk or --role meta");
  CO_TRY(seconds, parse_age(request.lifetime, 's'));
  CO_TRY(token, co_await session.admin.create_token(
                    request.role == "meta" ? trust::Role::kMetadata : trust::Role::kChunk,
                    std::chrono::seconds(std::min(seconds, kSecondsMax))));
  session.context.output.object({{"token", token.text()},
                                 {"id", trust::token_id(trust::token_digest(token.secret))},
                                 {"role", request.role},
                                 {"seconds_left", seconds}});
  session.context.output.line(token.text());
  co_return Result<void>();
}

Task<Result<void>> list_tokens(SecuritySession session) {
  CO_TRY(report, co_await session.admin.report());
  show_tokens(session.context.output, report);
  co_return Result<void>();
}

Task<Result<void>> revoke_token(SecuritySession session) {
  std::string id = session.request.name;
  if (const auto whole = trust::JoinToken::parse(id))
    id = trust::token_id(trust::token_digest(whole->secret));
  CO_TRY(plan, co_await session.admin.revoke_token(id));
  session.context.output.object({{"revoked", id}});
  for (const std::string& line : plan.lines) session.context.output.line(line);
  co_return Result<void>();
}

}  // namespace

void add_token_commands(CLI::App& admin, Output& output) {
  CLI::App& group = *admin.add_subcommand("token", "Let servers join a secure cluster");
  group.require_subcommand(1);
  SecurityCommand create = add_security_command(
      group, output, "create", "Print a token with which one server joins", create_token);
  create.command.option("--role", create.request->role, "The kind of server: chunk or meta")
      .option("--for", create.request->lifetime, "Lifetime of the token [default: 1h]");
  add_security_command(group, output, "list", "List the tokens, without their secrets",
                       list_tokens);
  SecurityCommand revoke =
      add_security_command(group, output, "revoke", "Revoke a token", revoke_token);
  revoke.command.argument("ID", revoke.request->name, "Token id, as `token list` shows it");
}

}  // namespace dogfs::tool
