#include "core/s3/object_lock.h"

#include "core/base/error.h"
#include "core/http/date.h"
#include "core/s3/xml_reader.h"

namespace dogfs::s3 {
namespace {

using metadata::RetentionMode;

constexpr int64_t kRetentionYearsMax = 100;  // the same limit as in S3
constexpr int64_t kDaysOfYear = 365;

Result<metadata::RetentionRequest> retention_until(RetentionMode mode, std::string_view date,
                                                   int64_t now) {
  const auto until = http::parse_iso_date(date);
  if (!until || *until <= now)
    return refuse(ErrorCode::kInvalidArgument,
                  "A retention must end in the future, at a date such as 2040-01-31T00:00:00Z");
  return metadata::RetentionRequest{.mode = mode, .until = *until, .asked_at = now};
}

Result<metadata::Label> legal_hold(std::string_view status, ErrorCode otherwise) {
  if (status != "ON" && status != "OFF") return refuse(otherwise, "A legal hold must be ON or OFF");
  return metadata::Label{.name = std::string(metadata::kLegalHoldLabel),
                         .value = std::string(status)};
}

Result<RetentionMode> retention_mode_in(const pugi::xml_node& node) {
  const RetentionMode mode = metadata::parse_retention_mode(xml::text_of(node, "Mode"));
  if (mode == RetentionMode::kNone) return xml::malformed("Mode must be GOVERNANCE or COMPLIANCE");
  return mode;
}

}  // namespace

XmlWriter LockConfiguration::document() const {
  XmlWriter out("ObjectLockConfiguration");
  out.text("ObjectLockEnabled", "Enabled");
  if (mode != RetentionMode::kNone) {
    const auto rule = out.in("Rule");
    const auto retention = out.in("DefaultRetention");
    out.text("Mode", retention_mode_name(mode)).number(in_years ? "Years" : "Days", period);
  }
  return out;
}

Result<LockConfiguration> read_lock_configuration(std::string_view text) {
  pugi::xml_document document;
  TRY(root, xml::parse(document, text, "ObjectLockConfiguration"));
  TRY_VOID(xml::check_supported(root, {"ObjectLockEnabled", "Rule"}));
  if (xml::text_of(root, "ObjectLockEnabled") != "Enabled")
    return xml::malformed("ObjectLockEnabled must be Enabled");
  if (!xml::child(root, "Rule")) return LockConfiguration();
  const pugi::xml_node retention = xml::child(xml::child(root, "Rule"), "DefaultRetention");
  TRY_VOID(xml::check_supported(xml::child(root, "Rule"), {"DefaultRetention"}));
  TRY_VOID(xml::check_supported(retention, {"Mode", "Days", "Years"}));
  TRY(mode, retention_mode_in(retention));
  TRY(days, xml::number_of(retention, "Days"));
  TRY(years, xml::number_of(retention, "Years"));
  if (days.has_value() == years.has_value()) return xml::malformed("give either Days or Years");
  const int64_t period = days.value_or(years.value_or(0));
  if (period < 1 || period > kRetentionYearsMax * (years ? 1 : kDaysOfYear))
    return refuse(ErrorCode::kInvalidRetentionPeriod,
                  "A default retention lasts from one day to {} years", kRetentionYearsMax);
  return LockConfiguration{.mode = mode, .period = period, .in_years = years.has_value()};
}

Result<metadata::RetentionRequest> read_retention(std::string_view text, int64_t now) {
  pugi::xml_document document;
  TRY(root, xml::parse(document, text, "Retention"));
  TRY_VOID(xml::check_supported(root, {"Mode", "RetainUntilDate"}));
  if (!xml::child(root, "Mode") && !xml::child(root, "RetainUntilDate"))
    return metadata::RetentionRequest();
  TRY(mode, retention_mode_in(root));
  return retention_until(mode, xml::text_of(root, "RetainUntilDate"), now);
}

Result<metadata::Label> read_legal_hold(std::string_view text) {
  pugi::xml_document document;
  TRY(root, xml::parse(document, text, "LegalHold"));
  TRY_VOID(xml::check_supported(root, {"Status"}));
  return legal_hold(xml::text_of(root, "Status"), ErrorCode::kMalformedXml);
}

Result<std::vector<metadata::Label>> read_lock_headers(const http::Headers& headers, int64_t now) {
  std::vector<metadata::Label> out;
  if (const auto status = headers.find("x-amz-object-lock-legal-hold")) {
    TRY(hold, legal_hold(*status, ErrorCode::kInvalidArgument));
    out.push_back(std::move(hold));
  }
  const auto name = headers.find("x-amz-object-lock-mode");
  const auto date = headers.find("x-amz-object-lock-retain-until-date");
  if (!name && !date) return out;
  const RetentionMode mode = metadata::parse_retention_mode(name.value_or(""));
  if (mode == RetentionMode::kNone)
    return refuse(ErrorCode::kInvalidArgument,
                  "x-amz-object-lock-mode must be GOVERNANCE or COMPLIANCE");
  TRY(retention, retention_until(mode, date.value_or(""), now));
  out.push_back(retention.label());
  return out;
}

}  // namespace dogfs::s3
