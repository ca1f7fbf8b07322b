// `dogfs login` and `dogfs logout`: the user's profile for one cluster.

#include <algorithm>
#include <iostream>

#include <nlohmann/json.hpp>
#include <unistd.h>

#include "core/base/saved_text.h"
#include "core/env/await_both.h"
#include "nodes/client/group_admin.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/settings/setting_text.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/cli/system_error.h"
#include "tools/dogfs/local_cluster/root_key.h"
#include "tools/dogfs/security/security_commands.h"
#include "tools/dogfs/session/client_session.h"

namespace dogfs::tool {
namespace {

struct LoginRequest {
  std::string cluster;
  std::string access_key;
  std::string root_key;
  std::string fingerprint;
};

// Reads the next nonempty line of stdin. The pipe may stay open, so the input cannot be read whole
// and converted from UTF-16.
Result<std::string> next_piped_value() {
  std::string line;
  while (std::getline(std::cin, line)) {
    if (line.contains('\0'))
      return fail(Code::kInvalid,
                  "standard input contains zero bytes, as UTF-16 does; give the key in UTF-8");
    TRY(value, parse_secret_text(line));
    if (!value.empty()) return value;
  }
  return std::string();
}

// Returns the environment variable if set, or else a line of stdin, without echo if `hidden`.
Result<std::string> prompt_for_value(const char* variable, const char* prompt, bool hidden) {
  std::string line;
  const char* const value = variable == nullptr ? nullptr : std::getenv(variable);
  const bool terminal = ::isatty(STDIN_FILENO) == 1;
  if (value != nullptr && *value != '\0') {
    line = value;
  } else if (!terminal) {
    return next_piped_value();
  } else if (hidden) {
    const char* const typed = ::getpass(prompt);
    if (typed != nullptr) line = typed;
  } else {
    std::cerr << prompt << std::flush;
    std::getline(std::cin, line);
  }
  return std::string(trimmed_setting(line));
}

Result<RootKey::KeyPair> key_of(const LoginRequest& request) {
  if (!request.root_key.empty()) {
    if (!request.access_key.empty())
      return fail(Code::kInvalid, "give an access key or --root-key, not both");
    if (!file_exists(request.root_key))
      return fail(Code::kNotFound, "there is no file {}", request.root_key);
    TRY(root, read_root_key(request.root_key));
    return root.key;
  }
  RootKey::KeyPair key{std::string(trimmed_setting(request.access_key)), ""};
  if (key.id.empty()) {
    TRY(id, prompt_for_value("DOGFS_ACCESS_KEY", "Access key: ", false));
    key.id = std::move(id);
  }
  // Ignore DOGFS_SECRET_KEY if DOGFS_ACCESS_KEY names a different key.
  const char* const named = std::getenv("DOGFS_ACCESS_KEY");
  const bool variable_fits = named == nullptr || *named == '\0' || key.id == named;
  TRY(secret, prompt_for_value(variable_fits ? "DOGFS_SECRET_KEY" : nullptr, "Secret key: ", true));
  key.secret = std::move(secret);
  if (key.id.empty() || key.secret.empty())
    return fail(Code::kInvalid,
                "no key was given: name the access key, and give its secret at the prompt, on "
                "standard input or in DOGFS_SECRET_KEY");
  return key;
}

// Records all metadata servers, so that any of their addresses finds the profile later.
Task<Result<void>> learn_cluster(Env& env, nodes::GroupAdmin& admin, Profile& profile) {
  CO_TRY(view, co_await admin.view_of_next_leader());
  for (const auto& member : view.members)
    if (const auto address = Address::parse(member.address);
        address && std::ranges::count(profile.servers, *address) == 0)
      profile.servers.push_back(*address);
  profile.cluster = view.cluster;
  profile.credentials.authorities = env.trust()->authorities();
  co_return Result<void>();
}

Task<Result<void>> log_in(Env& env, Output& output, nodes::ClientOptions options, Profile profile) {
  nodes::GroupAdmin admin(env, options.metadata, options.cluster,
                          std::make_shared<nodes::KnownMembers>(options.metadata, options.saved));
  CO_TRY_VOID(co_await with_background(env, admin.run(), learn_cluster(env, admin, profile)));
  CO_TRY(file, save_login(profile));
  const std::string cluster = fmt::format("{:016x}", profile.cluster.value);
  output.object({{"cluster", cluster},
                 {"access_key", profile.credentials.access_key},
                 {"profile", file.string()}});
  output.line(
      fmt::format("logged in to cluster {}; the key is kept in {}", cluster, file.string()));
  co_return Result<void>();
}

Result<void> login(Output& output, const LoginRequest& request) {
  TRY(target, find_cluster(request.cluster));
  TRY(key, key_of(request));
  TRY_VOID(trust::check_secret(key.secret));
  Profile profile{.credentials = {.access_key = key.id, .secret = key.secret},
                  .servers = target.metadata,
                  .file = "the login"};
  const char* const variable = std::getenv("DOGFS_FINGERPRINT");
  const std::string text =
      request.fingerprint.empty() && variable != nullptr ? variable : request.fingerprint;
  if (!text.empty()) {
    TRY(fingerprint, trust::parse_fingerprint(text));
    profile.credentials.authorities = {fingerprint};
  }
  run_command(output, target, profile, [&](Env& env, nodes::Client&) {
    return log_in(env, output, target.client_options(), profile);
  });
  return {};
}

Result<void> logout(Output& output, const LoginRequest& request) {
  TRY(target, find_cluster(request.cluster));
  const auto file = find_login(target.client_options().cluster, target.metadata);
  if (!file) return fail(Code::kNotFound, "you are not logged in to this cluster");
  if (::unlink(file->c_str()) != 0)
    return fail_errno(errno, fmt::format("cannot remove {}", file->string()));
  output.object({{"removed", file->string()}});
  output.line(fmt::format("logged out: {} is removed", file->string()));
  return {};
}

}  // namespace

void add_login_commands(CLI::App& app, Output& output) {
  const auto request = std::make_shared<LoginRequest>();
  const auto add = [&](const char* name, const char* what, auto perform) {
    Command command(app, name, what);
    add_session_options(command.app(), output, request->cluster);
    command.on_run(command_callback(output, request, perform));
    return command;
  };
  add("login", "Keep an access key for a secure cluster, for your commands and programs", login)
      .argument("ACCESS_KEY", request->access_key,
                "Its secret comes from a prompt, standard input or DOGFS_SECRET_KEY", "")
      .option("--root-key", request->root_key, "Take the key from a root key or recovery file")
      .option("--fingerprint", request->fingerprint,
              "Trust only this certificate authority [default: the one that the key endorsed]");
  add("logout", "Forget the access key for a cluster", logout);
}

}  // namespace dogfs::tool
