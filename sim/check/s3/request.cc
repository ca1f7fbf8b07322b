#include "sim/check/s3/request.h"

#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace dogfs::sim::model {
namespace {

// Builds a line of names and values, omitting values that are empty or false.
class Line {
 public:
  explicit Line(std::string start) : text_(std::move(start)) {}

  Line& text(std::string_view name, std::string_view value) {
    constexpr size_t kShown = 40;
    if (value.size() > kShown)
      text_ += fmt::format(" {}='{}...'({})", name, value.substr(0, kShown / 4), value.size());
    else if (!value.empty())
      text_ += fmt::format(" {}='{}'", name, value);
    return *this;
  }
  Line& flag(std::string_view name, bool set) {
    if (set) text_ += fmt::format(" {}", name);
    return *this;
  }
  template <class Number>
  Line& number(std::string_view name, Number value) {
    if (value != Number()) text_ += fmt::format(" {}={}", name, static_cast<int64_t>(value));
    return *this;
  }
  Line& retention(const Retention& retention) {
    return number("lock", retention.mode)
        .number("until_ms", to_ms(retention.until.time_since_epoch()));
  }
  const std::string& str() const { return text_; }

 private:
  std::string text_;
};

void add_settings(const Request& request, Line& line) {
  line.flag("object_lock", request.object_lock).number("versioning", request.versioning);
  line.flag("enables", request.enables);
  for (const Statement& statement : request.policy) {
    line.flag(statement.deny ? "| deny" : "| allow", true);
    line.flag("not", statement.not_principals).flag("*", statement.principals.empty());
    for (const Requester who : statement.principals) line.flag(name_of(who), true);
    line.flag("not", statement.not_actions);
    line.flag(fmt::format("{}", fmt::join(statement.actions, ",")), true);
    line.flag("not", statement.not_prefixes);
    line.flag(fmt::format("{}*", fmt::join(statement.prefixes, "*,")), true);
    for (const Condition& condition : statement.conditions)
      line.flag(fmt::format("if {} {} {}", name_of(condition.key), condition.operator_name(),
                            fmt::join(condition.values, ",")),
                true);
  }
  for (const Rule& rule : request.lifecycle) {
    line.flag("| rule", true).text("prefix", rule.prefix).text("tag", rule.tag);
    line.number("days", rule.days).number("noncurrent_days", rule.noncurrent_days);
    line.number("kept", rule.newer_versions_kept).number("upload_days", rule.upload_days);
    line.flag("lone_markers", rule.lone_markers).flag("disabled", rule.disabled);
    line.flag("second_tag", rule.needs_second_tag);
    line.flag(fmt::format(">{}", rule.larger_than.value_or(0)), rule.larger_than.has_value());
    line.flag(fmt::format("<{}", rule.smaller_than.value_or(0)), rule.smaller_than.has_value());
  }
}

}  // namespace

std::string_view name_of(Requester who) {
  constexpr std::string_view kNames[] = {"root", "alice", "bob", "carol", "anonymous"};
  return kNames[std::to_underlying(who)];
}

std::string_view name_of(Verb verb) {
  // clang-format off
  constexpr std::string_view kNames[] = {
      "get", "head", "get_tag", "get_lock", "get_versioning", "get_encryption",
      "list", "list_versions",
      "list_uploads", "list_parts", "list_trash", "list_buckets", "unsupported",
      "create_bucket", "delete_bucket",
      "set_versioning", "set_default_retention", "set_policy", "set_bucket_acl",
      "set_ownership", "set_public_access_block", "set_lifecycle", "set_encryption",
      "set_quota", "put", "copy", "delete", "set_tag", "set_acl", "set_retention", "set_legal_hold",
      "begin_upload", "put_part", "complete", "abort", "move", "make_directory", "truncate",
      "concatenate", "open_append", "append", "remove_tree", "move_tree", "restore"};
  // clang-format on
  static_assert(std::size(kNames) == std::to_underlying(Verb::kRestore) + 1);
  return kNames[std::to_underlying(verb)];
}

std::string_view name_of(Status status) {
  // clang-format off
  constexpr std::string_view kNames[] = {
      "unknown", "done", "denied", "no_such_bucket", "no_such_key", "no_such_version",
      "no_such_upload", "delete_marker", "condition_failed", "not_modified", "bucket_exists",
      "bucket_owned", "bucket_not_empty", "bucket_state", "invalid", "invalid_part",
      "part_too_small", "bad_digest", "quota_exceeded", "not_implemented", "path_refused", "other"};
  // clang-format on
  static_assert(std::size(kNames) == std::to_underlying(Status::kOther) + 1);
  return kNames[std::to_underlying(status)];
}

std::vector<std::string> etags_in(std::string_view condition) {
  std::vector<std::string> etags;
  for (size_t at = 0; at < condition.size(); at += etags.back().size() + 1)
    etags.emplace_back(condition.substr(at, condition.find(',', at) - at));
  return etags;
}

std::string describe(const Request& request) {
  constexpr std::string_view kInterfaces[] = {"s3", "rest", "native"};
  Line line(fmt::format("{} {} {}", name_of(request.who),
                        kInterfaces[std::to_underlying(request.via)], name_of(request.verb)));
  line.text("key", request.key).text("id", request.id);
  line.text("source", request.source).text("source_id", request.source_id);
  line.number("bytes", request.content.length).flag("bad_digest", request.bad_digest);
  line.flag("checksum", request.checksum).number("length", request.length.value_or(0));
  line.number("part", request.part).number("parts", request.parts.size());
  line.text("if_match", request.if_match).text("if_none_match", request.if_none_match);
  if (request.if_length) line.text("if_length", std::to_string(*request.if_length));
  line.flag("if_ancient", request.if_ancient);
  line.text("tag", request.tag.value_or("")).number("acl", request.acl);
  line.retention(request.retention).flag("hold", request.legal_hold).flag("bypass", request.bypass);
  line.number("sse", request.sse).number("source_sse", request.source_sse);
  line.text("prefix", request.prefix).text("delimiter", request.delimiter);
  line.text("after", request.after).flag("overdue", request.overdue);
  if (request.limit != Request().limit) line.number("limit", request.limit);
  add_settings(request, line);
  return line.str();
}

std::string describe(const Answer& answer) {
  constexpr size_t kEtagShown = 8;
  Line line{std::string(name_of(answer.status))};
  line.text("id", answer.id.value_or("")).flag("marker", answer.marker.value_or(false));
  line.text("etag", answer.etag.value_or("")).number("length", answer.length.value_or(0));
  if (answer.content) line.number("bytes", answer.content->length);
  line.text("tag", answer.tag.value_or("")).retention(answer.retention.value_or(Retention()));
  line.flag("hold", answer.legal_hold.value_or(false));
  line.number("versioning", answer.versioning.value_or(Versioning::kNever));
  if (answer.sses != sse_set_of(Sse::kNone)) line.number("sses", answer.sses.to_ulong());
  for (const ListingItem& item : answer.items) {
    line.text("| key", item.key).text("id", item.id).text("etag", item.etag.substr(0, kEtagShown));
    line.number("length", item.length).flag("marker", item.marker).flag("latest", item.latest);
  }
  for (const std::string& prefix : answer.prefixes) line.text("| prefix", prefix);
  line.flag("more", answer.more);
  return answer.text.empty() ? line.str() : fmt::format("{} ({})", line.str(), answer.text);
}

std::string describe(const Exchange& exchange) {
  return fmt::format(
      "{}..{} ms: {} -> {}", to_ms(exchange.began.time_since_epoch()),
      exchange.open() ? "" : std::to_string(to_ms(exchange.ended.time_since_epoch())),
      describe(exchange.request), describe(exchange.answer));
}

}  // namespace dogfs::sim::model
