#include "core/s3/form_policy.h"

#include <algorithm>
#include <array>
#include <set>

#include <nlohmann/json.hpp>

#include "core/http/date.h"
#include "core/http/headers.h"
#include "core/s3/digest.h"
#include "core/s3/encryption.h"
#include "core/s3/json_reader.h"

namespace dogfs::s3 {
namespace {

using nlohmann::json;

std::unexpected<Error> invalid_policy(std::string_view why) {
  return refuse(ErrorCode::kInvalidPolicyDocument, "Invalid Policy: {}", why);
}

std::unexpected<Error> forbidden(std::string_view why) {
  return refuse(ErrorCode::kAccessDenied, "Invalid according to Policy: {}", why);
}

// Fields that need no condition: what signs the form, and what can only refuse the file.
bool needs_condition(std::string_view name) {
  constexpr std::array<std::string_view, 6> kFree = {"awsaccesskeyid",  "signature", "policy",
                                                     "x-amz-signature", "file",      "submit"};
  for (const std::string_view one : kFree)
    if (name == one) return false;
  return !name.starts_with("x-ignore-") && !name.starts_with("x-amz-checksum-");
}

// Browsers take the last type of a list, so the condition holds for each type in it.
bool begins_with(std::string_view name, std::string_view value, std::string_view prefix) {
  if (name != "content-type") return value.starts_with(prefix);
  for (;;) {
    const size_t comma = value.find(',');
    if (!http::trimmed(value.substr(0, comma)).starts_with(prefix)) return false;
    if (comma == std::string_view::npos) return true;
    value.remove_prefix(comma + 1);
  }
}

// What the conditions of a policy say, one after another.
class Conditions {
 public:
  explicit Conditions(const FormFields& fields) : fields_(fields) {}

  Result<> add(const json& condition) {
    if (condition.is_object() && !condition.empty()) {
      for (const auto& [name, value] : condition.items()) {
        if (!value.is_string())
          return invalid_policy("a condition has a value that is not a string");
        if (auto checked = check("eq", name, value.get<std::string>()); !checked) return checked;
      }
      return {};
    }
    if (!condition.is_array() || condition.size() != 3 || !condition[0].is_string())
      return invalid_policy("a condition is neither {\"field\": \"value\"} nor a list of three");
    const std::string word = http::lower_case(condition[0].get<std::string>());
    if (word == "content-length-range") return bound(condition[1], condition[2]);
    if (word != "eq" && word != "starts-with")
      return invalid_policy("a condition is neither eq, starts-with nor content-length-range");
    if (!condition[1].is_string() || !condition[2].is_string() ||
        !condition[1].get<std::string>().starts_with('$'))
      return invalid_policy(
          "a condition needs the name of a field, with a $ in front, and a string");
    return check(word, condition[1].get<std::string>().substr(1), condition[2].get<std::string>());
  }

  // Nothing may come that the owner did not think of.
  Result<FormBounds> end() const {
    for (const auto& [name, value] : fields_)
      if (needs_condition(name) && !named_.contains(name))
        return forbidden(fmt::format("Extra input fields: {}", name));
    return bounds_;
  }

 private:
  Result<> check(std::string_view word, std::string_view field_name, const std::string& wanted) {
    const std::string name = http::lower_case(field_name);
    named_.insert(name);
    const std::string_view value = field(fields_, name);
    if (word == "eq" ? value == wanted : begins_with(name, value, wanted)) return {};
    return forbidden(fmt::format("Policy Condition failed: [\"{}\", \"${}\", \"{}\"]", word,
                                 field_name, is_secret_header(name) ? "..." : wanted));
  }

  Result<> bound(const json& least, const json& most) {
    const auto number = [](const json& value) -> std::optional<uint64_t> {
      if (value.is_number_unsigned()) return value.get<uint64_t>();
      return std::nullopt;
    };
    const auto from = number(least);
    const auto to = number(most);
    if (!from || !to || *from > *to)
      return invalid_policy("content-length-range needs two numbers, the lower one first");
    bounds_ = {std::max(bounds_.least, *from), std::min(bounds_.most, *to)};
    return {};
  }

  const FormFields& fields_;
  std::set<std::string> named_;
  FormBounds bounds_;
};

}  // namespace

std::string_view field(const FormFields& fields, std::string_view name) {
  const auto found = fields.find(std::string(name));
  return found == fields.end() ? std::string_view() : found->second;
}

Result<FormBounds> check_form(const FormFields& fields, std::string_view policy, int64_t now) {
  const auto text = from_base64(policy);
  if (!text) return invalid_policy("the policy is not in base64");
  const auto read = read_json_object(*text);
  if (!read) return invalid_policy("the policy " + read.error());
  const json& document = *read;
  const auto expiration = document.find("expiration");
  const auto conditions = document.find("conditions");
  if (expiration == document.end() || !expiration->is_string())
    return invalid_policy("it has no expiration");
  const auto expires = http::parse_iso_date(expiration->get<std::string>());
  if (!expires) return invalid_policy("expiration must look like 2030-01-01T00:00:00Z");
  if (conditions == document.end() || !conditions->is_array())
    return invalid_policy("it has no list of conditions");
  if (*expires < now) return forbidden("Policy expired.");
  Conditions all(fields);
  for (const json& condition : *conditions)
    if (auto added = all.add(condition); !added) return std::unexpected(added.error());
  return all.end();
}

}  // namespace dogfs::s3
