#include "core/s3/policy/form_policy.h"

#include <algorithm>
#include <array>
#include <set>

#include <nlohmann/json.hpp>

#include "core/http/date.h"
#include "core/http/headers.h"
#include "core/s3/checksums/digest.h"
#include "core/s3/encryption.h"
#include "core/s3/json_reader.h"

namespace dogfs::s3 {
namespace {

using nlohmann::json;

std::unexpected<Error> invalid_policy(std::string_view why) {
  return refuse(ErrorCode::kInvalidPolicyDocument, "Invalid Policy: {}", why);
}

std::unexpected<Error> form_policy_error(std::string_view why) {
  return refuse(ErrorCode::kAccessDenied, "Invalid according to Policy: {}", why);
}

// Every field needs a condition, except those that sign the form or can only make the upload fail.
bool needs_condition(std::string_view name) {
  constexpr std::array<std::string_view, 6> kFree = {"awsaccesskeyid",  "signature", "policy",
                                                     "x-amz-signature", "file",      "submit"};
  for (const std::string_view one : kFree)
    if (name == one) return false;
  return !name.starts_with("x-ignore-") && !name.starts_with("x-amz-checksum-");
}

// A starts-with condition on Content-Type must hold for each listed type, as browsers use the last.
bool begins_with(std::string_view name, std::string_view value, std::string_view prefix) {
  if (name != "content-type") return value.starts_with(prefix);
  for (;;) {
    const size_t comma = value.find(',');
    if (!http::trimmed(value.substr(0, comma)).starts_with(prefix)) return false;
    if (comma == std::string_view::npos) return true;
    value.remove_prefix(comma + 1);
  }
}

// Replaces each ${filename}, but stops once the result exceeds the size limit of a form.
std::string with_filename(std::string_view text, std::string_view filename) {
  constexpr std::string_view kVariable = "${filename}";
  std::string out;
  while (out.size() <= kFormFieldsBytesMax && text.contains(kVariable)) {
    const size_t at = text.find(kVariable);
    out.append(text.substr(0, at)).append(filename);
    text.remove_prefix(at + kVariable.size());
  }
  out += text;
  return out;
}

// Decodes base64 leniently: some encoders break lines, or omit the padding.
std::optional<std::string> decode_form_policy(std::string_view policy) {
  std::string text(policy);
  std::erase_if(text, [](char c) { return c == '\r' || c == '\n' || c == ' '; });
  if (text.size() % 4 > 1) text.append(4 - text.size() % 4, '=');
  return from_base64(text);
}

// Converts a POST policy to strict JSON. S3 also allows trailing commas, and the escapes \$ and \v.
std::string as_strict_json(std::string_view text) {
  std::string out;
  bool quoted = false;
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (quoted && c == '\\') {
      const std::string_view escape = text.substr(at++, 2);
      out += escape == "\\$" ? "$" : escape == "\\v" ? "\\u000b" : escape;
      continue;
    }
    if (c == '"') quoted = !quoted;
    if (!quoted && (c == ']' || c == '}')) {
      const size_t last = out.find_last_not_of(" \t\r\n");
      if (last != std::string::npos && out[last] == ',') out[last] = ' ';
    }
    out += c;
  }
  return out;
}

// Normalises sloppy ISO times: scripts write "2030-6-1T8:05:00", and Java omits zero seconds.
std::string as_full_utc_time(std::string text) {
  for (size_t at = text.find_first_of("-T:"); at < text.size();
       at = text.find_first_of("-T:", at + 1))
    if (std::min(text.find_first_not_of("0123456789", at + 1), text.size()) == at + 2)
      text.insert(at + 1, "0");
  return text + (std::ranges::count(text, ':') == 1 ? ":00Z" : "Z");
}

// ISO 8601 with Z, or with an offset such as +02:00, +02 or -0500.
std::optional<int64_t> read_form_expiration(const std::string& text) {
  constexpr size_t kExpirationBytesMax = 64;
  if (text.size() > kExpirationBytesMax) return std::nullopt;
  if (text.ends_with('Z'))
    return http::parse_iso_date(as_full_utc_time(text.substr(0, text.size() - 1)));
  const size_t sign = text.find_first_of("+-", text.find('T'));
  if (sign == std::string::npos) return std::nullopt;
  std::string zone = text.substr(sign + 1);
  if (zone.size() == 2) zone += "00";
  if (zone.size() == 4) zone.insert(2, ":");
  const auto local = http::parse_iso_date(as_full_utc_time(text.substr(0, sign)));
  const auto offset = http::parse_iso_date("1970-01-01T" + zone + ":00Z");
  if (!local || !offset) return std::nullopt;
  return text[sign] == '+' ? *local - *offset : *local + *offset;
}

// Parses a size that is written as 1024, "1024" or 1.024e3.
std::optional<uint64_t> read_form_size(const json& value) {
  if (value.is_number_unsigned()) return value.get<uint64_t>();
  std::string text = value.is_string() ? value.get<std::string>() : value.dump();
  if (text.ends_with(".0")) text.resize(text.size() - 2);
  const int64_t size = http::parse_integer(text).value_or(-1);
  if (size < 0) return std::nullopt;
  return static_cast<uint64_t>(size);
}

// Checks the conditions of a policy, one after another, and collects the bounds of the file's size.
class Conditions {
 public:
  Conditions(const FormFields& fields, std::string_view filename)
      : fields_(fields), filename_(filename) {}

  Result<> add(const json& condition) {
    if (condition.is_object() && !condition.empty()) {
      for (const auto& [name, value] : condition.items())
        if (auto checked = check("eq", name, value); !checked) return checked;
      return {};
    }
    if (!condition.is_array() || condition.size() != 3 || !condition[0].is_string())
      return invalid_policy("a condition is neither {\"field\": \"value\"} nor a list of three");
    const std::string word = http::lower_case(condition[0].get<std::string>());
    if (word == "content-length-range") return bound(condition[1], condition[2]);
    if (word != "eq" && word != "starts-with")
      return invalid_policy("a condition is neither eq, starts-with nor content-length-range");
    if (!condition[1].is_string() || !condition[1].get<std::string>().starts_with('$'))
      return invalid_policy(
          "a condition needs the name of a field, with a $ in front, and a string");
    return check(word, condition[1].get<std::string>().substr(1), condition[2]);
  }

  // Refuses a field that no condition names.
  Result<FormBounds> end() const {
    for (const auto& [name, value] : fields_)
      if (needs_condition(name) && !named_.contains(name))
        return form_policy_error(fmt::format("Extra input fields: {}", name));
    return bounds_;
  }

 private:
  Result<> check(std::string_view word, std::string_view field_name, const json& operand) {
    if (operand.is_structured() || operand.is_null())
      return invalid_policy("a condition has a value that is neither a string nor a number");
    std::string wanted = operand.is_string() ? operand.get<std::string>() : operand.dump();
    const std::string name = http::lower_case(field_name);
    named_.insert(name);
    // SDKs copy each field into a condition, with its ${filename}. That is expanded only for fields
    // that describe the file, so a condition on the key or the content type stays exact.
    if (name.starts_with("x-amz-meta-") || name == "content-disposition")
      wanted = with_filename(wanted, filename_);
    const std::string_view value = field(fields_, name);
    if (word == "eq" ? value == wanted : begins_with(name, value, wanted)) return {};
    return form_policy_error(fmt::format("Policy Condition failed: [\"{}\", \"${}\", \"{}\"]", word,
                                         field_name, is_secret_header(name) ? "..." : wanted));
  }

  Result<> bound(const json& least, const json& most) {
    const auto from = read_form_size(least);
    const auto to = read_form_size(most);
    if (!from || !to || *from > *to)
      return invalid_policy("content-length-range needs two numbers, the lower one first");
    bounds_ = {std::max(bounds_.least, *from), std::min(bounds_.most, *to)};
    return {};
  }

  const FormFields& fields_;
  std::string_view filename_;
  std::set<std::string> named_;
  FormBounds bounds_;
};

}  // namespace

std::string_view field(const FormFields& fields, std::string_view name) {
  const auto found = fields.find(std::string(name));
  return found == fields.end() ? std::string_view() : found->second;
}

Result<> expand_filename(FormFields& fields, std::string_view filename) {
  size_t bytes = 0;
  for (auto& [name, value] : fields) {
    value = with_filename(value, filename);
    bytes += name.size() + value.size();
    if (bytes > kFormFieldsBytesMax)
      return refuse(ErrorCode::kMaxPostPreDataLengthExceeded,
                    "With the name of the file, the fields of the form have more than {} bytes",
                    kFormFieldsBytesMax);
  }
  return {};
}

Result<FormBounds> check_form(const FormFields& fields, std::string_view policy, int64_t now,
                              std::string_view filename) {
  const auto text = decode_form_policy(policy);
  if (!text) return invalid_policy("the policy is not in base64");
  const auto read = read_json_object(as_strict_json(*text));
  if (!read) return invalid_policy("the policy " + read.error());
  const json& document = *read;
  const auto expiration = document.find("expiration");
  const auto conditions = document.find("conditions");
  if (expiration == document.end() || !expiration->is_string())
    return invalid_policy("it has no expiration");
  const auto expires = read_form_expiration(expiration->get<std::string>());
  if (!expires) return invalid_policy("expiration must look like 2030-01-01T00:00:00Z");
  if (conditions == document.end() || !conditions->is_array())
    return invalid_policy("it has no list of conditions");
  if (*expires < now) return form_policy_error("Policy expired.");
  Conditions all(fields, filename);
  for (const json& condition : *conditions)
    if (auto added = all.add(condition); !added) return std::unexpected(added.error());
  return all.end();
}

}  // namespace dogfs::s3
