#include "tools/gateway/remote/aws_profile.h"

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <ranges>
#include <string_view>

#include <nlohmann/json.hpp>

#include "core/base/limits.h"
#include "core/base/saved_text.h"
#include "core/http/headers.h"
#include "tools/dogfs/cli/system_error.h"

namespace dogfs::tool {
namespace {

constexpr size_t kAwsFileBytesMax = 4 * limits::kMiB;

using IniSections = std::map<std::string, std::map<std::string, std::string>>;

Result<std::string> read_aws_text(std::FILE* stream, const std::string& name) {
  std::string bytes(kAwsFileBytesMax, '\0');
  bytes.resize(std::fread(bytes.data(), 1, bytes.size(), stream));
  if (std::ferror(stream) != 0) return fail_errno(errno, name);
  if (bytes.size() == kAwsFileBytesMax) return fail(Code::kInvalid, "{} exceeds 4 MiB", name);
  auto text = decode_saved_text(bytes);
  if (!text) return fail(text.error().in(name));
  return text;
}

// Normalises an INI section header: `[ profile "a b" ]` becomes "profile a b".
std::string ini_section_name(std::string_view line) {
  const std::string_view name = without_padding(line.substr(1, line.find(']') - 1));
  const size_t blank = name.find_first_of(" \t");
  if (blank == name.npos) return std::string(name);
  return fmt::format("{} {}", name.substr(0, blank),
                     trim_secret_value(without_padding(name.substr(blank))));
}

// Parses an AWS config file. A key without a value starts a nested group of indented keys.
IniSections parse_aws_ini(std::string_view text) {
  IniSections sections;
  std::string section;
  std::string group;
  size_t group_indent = 0;
  for (const auto piece : std::views::split(text, '\n')) {
    const std::string_view line = without_padding(std::string_view(piece));
    if (line.starts_with('[')) {
      section = ini_section_name(line);
      sections.try_emplace(section);
      group.clear();
    }
    const size_t sign = line.find_first_of("=:");
    if (sign == line.npos || line.find_first_of("[#;") == 0) continue;
    const size_t indent = std::string_view(piece).find_first_not_of(" \t");
    if (indent <= group_indent) group.clear();
    const std::string key = http::lower_case(without_padding(line.substr(0, sign)));
    const std::string_view value = without_padding(line.substr(sign + 1));
    sections[section][group + key] = key == "credential_process" ? value : trim_secret_value(value);
    if (!value.empty() || !group.empty()) continue;
    group = key + '.';
    group_indent = indent;
  }
  return sections;
}

Result<IniSections> read_aws_file(std::string path) {
  if (path.starts_with("~/")) path.replace(0, 1, first_setting({std::getenv("HOME")}));
  std::FILE* file = std::fopen(path.c_str(), "re");
  if (file == nullptr && (errno == ENOENT || errno == ENOTDIR)) return IniSections();
  if (file == nullptr) return fail_errno(errno, path);
  const auto text = read_aws_text(file, path);
  std::fclose(file);
  if (!text) return fail(text.error());
  return parse_aws_ini(*text);
}

Result<AwsProfile> read_aws_profile(const std::string& name) {
  const std::string keys_file =
      first_setting({std::getenv("AWS_SHARED_CREDENTIALS_FILE"), "~/.aws/credentials"});
  const std::string config_file = first_setting({std::getenv("AWS_CONFIG_FILE"), "~/.aws/config"});
  TRY(keys, read_aws_file(keys_file));
  TRY(config, read_aws_file(config_file));
  if (name != "default" && !keys.contains(name) && !config.contains("profile " + name))
    return fail(Code::kInvalid,
                "neither {} nor {} has the profile {:?}; check --aws-profile and AWS_PROFILE",
                keys_file, config_file, name);
  AwsProfile profile{name, keys[name]};
  // Never combine the credentials file's access key with the config file's session token.
  if (profile.settings.contains("aws_access_key_id"))
    profile.settings.try_emplace("aws_session_token");
  profile.settings.merge(config["profile " + name]);
  if (name == "default") profile.settings.merge(config[name]);
  profile.settings.merge(config[fmt::format("services {}", profile["services"])]);
  return profile;
}

Result<nodes::S3Credentials> run_credential_process(const AwsProfile& profile) {
  const std::string name = fmt::format("the credential_process of the profile {:?}", profile.name);
  // NOLINTNEXTLINE(bugprone-command-processor): the user's own profile holds a command line
  std::FILE* output = ::popen(profile["credential_process"], "re");
  if (output == nullptr) return fail_errno(errno, name);
  const auto text = read_aws_text(output, name);
  const bool succeeded = ::pclose(output) == 0;
  const auto printed = nlohmann::json::parse(text.value_or(""), nullptr, false);
  const auto field = [&](const char* key) {
    return printed.contains(key) && printed[key].is_string() ? printed[key].get<std::string>() : "";
  };
  if (!succeeded || field("AccessKeyId").empty() || field("SecretAccessKey").empty())
    return fail(Code::kDenied, "{} failed, or printed no access key; run it by hand to see why",
                name);
  return nodes::S3Credentials{{.id = field("AccessKeyId"), .secret = field("SecretAccessKey")},
                              field("SessionToken")};
}

Result<nodes::S3Credentials> find_aws_credentials(const std::string& chosen) {
  if (chosen.empty() && !first_setting({std::getenv("AWS_ACCESS_KEY_ID")}).empty())
    return nodes::S3Credentials{{.id = first_setting({std::getenv("AWS_ACCESS_KEY_ID")}),
                                 .secret = first_setting({std::getenv("AWS_SECRET_ACCESS_KEY")})},
                                first_setting({std::getenv("AWS_SESSION_TOKEN")})};
  TRY(profile, load_aws_profile(chosen));
  const auto has = [&](const char* key) { return *profile[key] != '\0'; };
  if (has("credential_process") && !has("aws_access_key_id"))
    return run_credential_process(profile);
  if (has("role_arn") || (has("sso_role_name") && !has("aws_access_key_id")))
    return fail(
        Code::kInvalid,
        "the profile {0:?} assumes a role, which dogfs cannot do itself; use another "
        "profile with: credential_process = aws configure export-credentials --profile {0:?}",
        profile.name);
  return nodes::S3Credentials{
      {.id = profile["aws_access_key_id"], .secret = profile["aws_secret_access_key"]},
      profile["aws_session_token"]};
}

}  // namespace

// Values are trimmed, because a Kubernetes Secret made from a file ends with a line feed.
std::string first_setting(std::initializer_list<const char*> values) {
  for (const char* value : values)
    if (value != nullptr && !without_padding(value).empty())
      return std::string(without_padding(value));
  return {};
}

const char* AwsProfile::operator[](const std::string& key) const {
  const auto found = settings.find(key);
  return found == settings.end() ? "" : found->second.c_str();
}

Result<AwsProfile> load_aws_profile(const std::string& chosen) {
  const std::string name = first_setting(
      {chosen.c_str(), std::getenv("AWS_PROFILE"), std::getenv("AWS_DEFAULT_PROFILE"), "default"});
  return read_aws_profile(name);
}

Result<nodes::S3Credentials> load_aws_credentials(const std::string& chosen) {
  TRY(found, find_aws_credentials(chosen));
  if (found.key.id.empty() || found.key.secret.empty())
    return fail(Code::kInvalid,
                "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to a key of the other store, or "
                "name a profile that has a key with --aws-profile");
  if (found.key.id.find_first_of("\r\n") != std::string::npos)
    return fail(Code::kInvalid, "the id of the store's access key has several lines; correct it");
  return found;
}

}  // namespace dogfs::tool
