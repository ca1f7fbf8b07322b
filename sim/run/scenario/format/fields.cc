#include "sim/run/scenario/format/fields.h"

#include <algorithm>
#include <charconv>
#include <type_traits>
#include <utility>

#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "sim/run/scenario/named_networks.h"
#include "sim/run/scenario/node_sets.h"

namespace dogfs::sim {
namespace {

using nlohmann::json;

constexpr uint64_t kBillion = 1'000'000'000;

constexpr TextForm kDurationForm{
    R"(a duration such as "10s" or "200ms")",
    R"(^(?=[0-9])([0-9]{1,4}(\.[0-9]{1,9})? ?(d|days?) ?)?)"
    R"(([0-9]{1,5}(\.[0-9]{1,9})? ?(h|hours?) ?)?([0-9]{1,7}(\.[0-9]{1,9})? ?(m|min|minutes?) ?)?)"
    R"(([0-9]{1,9}(\.[0-9]{1,9})? ?(s|sec|seconds?) ?)?)"
    R"(([0-9]{1,9}(\.[0-9]{1,9})? ?ms ?)?([0-9]{1,9}(\.[0-9]{1,9})? ?us ?)?$)",
    "duration"};
constexpr TextForm kSizeForm{
    R"(a size such as "1B", "64KiB" or "4MiB")",
    R"(^([0-9]{1,18} ?B|[0-9]{1,14}(\.[0-9]{1,9})? ?[kK]i?B|[0-9]{1,11}(\.[0-9]{1,9})? ?Mi?B|)"
    R"([0-9]{1,8}(\.[0-9]{1,9})? ?Gi?B|[0-9]{1,5}(\.[0-9]{1,9})? ?Ti?B)$)",
    "size"};

// Takes the characters of `set` off the front of the text.
std::string_view take_character_run(std::string_view& text, std::string_view set) {
  const std::string_view run = text.substr(0, text.find_first_not_of(set));
  text.remove_prefix(run.size());
  return run;
}

uint64_t whole_number(std::string_view digits) {
  uint64_t number = 0;
  std::from_chars(digits.begin(), digits.end(), number);
  return number;
}

// Consumes a quantity like "1.5 s" from `text`, and returns it in base units, rounded down.
uint64_t take_quantity(std::string_view& text, uint64_t (*value_of_unit)(std::string_view)) {
  constexpr std::string_view kDigits = "0123456789";
  const uint64_t whole = whole_number(take_character_run(text, kDigits));
  take_character_run(text, ".");
  std::string decimals(take_character_run(text, kDigits));
  decimals.resize(9, '0');
  const uint64_t billionths = whole_number(decimals);
  take_character_run(text, " ");
  const std::string_view word = text.substr(0, text.find_first_of("0123456789 "));
  text.remove_prefix(word.size());
  take_character_run(text, " ");
  const uint64_t unit = value_of_unit(word);
  return whole * unit + billionths * (unit / kBillion) + billionths * (unit % kBillion) / kBillion;
}

uint64_t nanoseconds_in_unit(std::string_view unit) {
  if (unit == "us") return 1'000;
  if (unit == "ms") return 1'000'000;
  if (unit.starts_with('m')) return 60 * kBillion;
  if (unit.starts_with('h')) return 3'600 * kBillion;
  return unit.starts_with('d') ? 86'400 * kBillion : kBillion;
}

// Returns the bytes in a unit such as "KB". Units are powers of 1024, as on the dogfs command line.
uint64_t bytes_in_unit(std::string_view unit) {
  const size_t power = unit.starts_with('k') ? 1 : std::string_view("BKMGT").find(unit.front());
  return uint64_t{1} << (10 * power);
}

// "a, b and c"
std::string listed(const auto& words, std::string_view conjunction) {
  if (words.size() < 2) return fmt::format("{}", fmt::join(words, ""));
  return fmt::format("{} {} {}", fmt::join(words.begin(), words.end() - 1, ", "), conjunction,
                     words.back());
}

}  // namespace

std::string duration_text(Duration duration) {
  if (duration % 1s == 0s) return fmt::format("{}s", duration / 1s);
  if (duration < 1s && duration % 1ms == 0s) return fmt::format("{}ms", duration / 1ms);
  if (duration < 10ms && duration % 1us == 0s) return fmt::format("{}us", duration / 1us);
  std::string text = fmt::format("{}.{:09}", duration / 1s, (duration % 1s).count());
  return text.erase(text.find_last_not_of('0') + 1) + 's';
}

Duration duration_of(std::string_view text) {
  uint64_t nanoseconds = 0;
  while (!text.empty()) nanoseconds += take_quantity(text, nanoseconds_in_unit);
  return Duration(static_cast<int64_t>(nanoseconds));
}

std::string size_text(uint64_t bytes) {
  if (bytes > 0 && bytes % limits::kMiB == 0) return fmt::format("{}MiB", bytes / limits::kMiB);
  if (bytes > 0 && bytes % limits::kKiB == 0) return fmt::format("{}KiB", bytes / limits::kKiB);
  return fmt::format("{}B", bytes);
}

uint64_t size_of(std::string_view text) { return take_quantity(text, bytes_in_unit); }

struct ObjectSchema {
  json* definitions = nullptr;
  json properties = json::object();
  std::vector<std::string> required;
  std::vector<std::string> optional;
  std::string expected;
};

MemberSchema::MemberSchema(ObjectSchema& object, std::string name)
    : object_(&object), name_(std::move(name)) {
  if (!object.properties.contains(name_)) object.optional.push_back(name_);
  schema_ = &(object.properties[name_] = nullptr);
}

MemberSchema& MemberSchema::required(bool is_required) {
  if (schema_ != nullptr && is_required && std::erase(object_->optional, name_) > 0)
    object_->required.push_back(name_);
  return *this;
}

void MemberSchema::refused_if(bool is_refused) {
  if (schema_ != nullptr && is_refused) object_->properties.erase(name_);
}

MemberSchema& MemberSchema::with(const char* keyword, const json& value) {
  if (schema_ != nullptr) (*schema_)[keyword] = value;
  return *this;
}

MemberSchema& MemberSchema::is(const char* type, std::string_view expected) {
  if (schema_ == nullptr) return *this;
  schema_->clear();
  return with("type", type).with("description", expected);
}

MemberSchema& MemberSchema::range(int64_t least, int64_t most, std::string_view expected) {
  return is("integer", expected).with("minimum", least).with("maximum", most);
}

MemberSchema& MemberSchema::text(const TextForm& form) {
  if (schema_ == nullptr) return *this;
  is("string", form.expected);
  if (form.pattern != nullptr) with("pattern", form.pattern);
  return form.definition != nullptr ? named(form.definition) : *this;
}

MemberSchema& MemberSchema::one_of(std::vector<std::string_view> words, std::string_view expected) {
  if (schema_ == nullptr) return *this;
  std::erase(words, "");
  return is("string", expected.empty() ? listed(words, "or") : expected).with("enum", words);
}

MemberSchema& MemberSchema::nodes() {
  text(kNodeName).list(
      1, 64, R"(a name like "chunk-3" or "metadata:leader", or a list like ["meta-1", "zone-2"])");
  return with("type", {"string", "array"}).with("pattern", kNodeName.pattern);
}

MemberSchema& MemberSchema::object(const std::function<void(Fields)>& members) {
  if (schema_ != nullptr) schema_->update(Fields::schema_of(members, *object_->definitions));
  return *this;
}

MemberSchema& MemberSchema::alternative(const std::function<void(Fields)>& members) {
  if (schema_ == nullptr) return *this;
  json& alternatives = (*schema_)["oneOf"];
  alternatives.emplace_back(Fields::schema_of(members, *object_->definitions)).erase("description");
  return *this;
}

MemberSchema& MemberSchema::list(size_t least, size_t most, std::string_view expected) {
  if (schema_ == nullptr) return *this;
  const json item = *schema_;
  is("array", expected).with("items", item).with("maxItems", most);
  return least > 0 ? with("minItems", least) : *this;
}

MemberSchema& MemberSchema::named(const char* definition) {
  if (schema_ == nullptr) return *this;
  json& kept = (*object_->definitions)[definition];
  CHECK(kept.is_null() || kept == *schema_, "two forms are named {}", definition);
  kept = std::exchange(*schema_, nullptr);
  return with("$ref", std::string("#/definitions/") + definition);
}

json Fields::schema_of(const std::function<void(Fields)>& members, json& definitions) {
  ObjectSchema object;
  object.definitions = &definitions;
  members({nullptr, nullptr, &object});
  std::string listing = "an object with " + listed(object.required, "and");
  if (!object.optional.empty()) listing += ", and perhaps " + listed(object.optional, "and");
  json schema = {{"type", "object"}, {"additionalProperties", false}};
  schema["description"] = object.expected.empty() ? listing : object.expected;
  schema["properties"] = std::move(object.properties);
  if (!object.required.empty()) schema["required"] = object.required;
  return schema;
}

void Fields::about(std::string_view expected) {
  if (schema_ != nullptr) schema_->expected = expected;
}

const nlohmann::ordered_json* Fields::input(const char* name) const {
  return from_ != nullptr && from_->contains(name) ? &from_->at(name) : nullptr;
}

nlohmann::ordered_json* Fields::output(const char* name) {
  return into_ != nullptr ? &(*into_)[name] : nullptr;
}

MemberSchema Fields::describe(const char* name) {
  return schema_ != nullptr ? MemberSchema(*schema_, name) : MemberSchema();
}

template <class T>
MemberSchema Fields::operator()(const char* name, T& value) {
  if (auto* into = output(name)) *into = value;
  if (const auto* from = input(name)) value = from->get<T>();
  MemberSchema member = describe(name);
  if constexpr (std::is_same_v<T, bool>)
    member.is("boolean", "true or false").named("flag");
  else if constexpr (std::is_integral_v<T>)
    member.range(1, kBillion, "a whole number from 1 up").named("count");
  else
    member.is("string", "a text");
  return member;
}

template MemberSchema Fields::operator()(const char*, bool&);
template MemberSchema Fields::operator()(const char*, int32_t&);
template MemberSchema Fields::operator()(const char*, uint32_t&);
template MemberSchema Fields::operator()(const char*, uint64_t&);
template MemberSchema Fields::operator()(const char*, std::string&);
template MemberSchema Fields::operator()(const char*, std::vector<uint32_t>&);
template MemberSchema Fields::operator()(const char*, std::vector<std::string>&);

MemberSchema Fields::operator()(const char* name, Duration& value) {
  std::string text = duration_text(value);
  MemberSchema member = (*this)(name, text);
  value = duration_of(text);
  return member.text(kDurationForm);
}

MemberSchema Fields::nodes(const char* name, std::string& list) {
  std::vector<std::string> names = names_in(list);
  if (input(name) != nullptr ? input(name)->is_string() : names.size() <= 1) {
    (*this)(name, list);
  } else {
    (*this)(name, names);
    list = list_of(names);
  }
  list = with_full_roles(list);
  return describe(name).nodes().named("node");
}

MemberSchema Fields::size(const char* name, uint64_t& bytes) {
  std::string text = size_text(bytes);
  MemberSchema member = (*this)(name, text);
  bytes = size_of(text);
  return member.text(kSizeForm);
}

// Saturates an oversized value, so that the scenario's validation still refuses it.
MemberSchema Fields::size(const char* name, uint32_t& bytes) {
  uint64_t wide = bytes;
  MemberSchema member = size(name, wide);
  bytes = static_cast<uint32_t>(std::min<uint64_t>(wide, UINT32_MAX));
  return member;
}

MemberSchema Fields::sizes(const char* name, uint64_t& least, uint64_t& most,
                           std::string_view example) {
  std::vector<std::string> texts = {size_text(least), size_text(most)};
  MemberSchema member = (*this)(name, texts);
  least = size_of(texts.at(0));
  most = size_of(texts.at(1));
  return member.text(kSizeForm).list(
      2, 2, fmt::format("the least and the greatest size, such as {}", example));
}

MemberSchema Fields::bit_rate(const char* name, uint64_t& bits_per_second) {
  std::string text = bit_rate_text(bits_per_second);
  MemberSchema member = (*this)(name, text);
  bits_per_second = bit_rate_of(text);
  return member.text({R"(bits per second, such as "500kbit", "10Mbit" or "1Gbit")",
                      "^[1-9][0-9]{0,5}[kMG]bit$", "bit_rate"});
}

MemberSchema Fields::milliseconds(const char* name, uint64_t& value) {
  Duration duration = std::chrono::milliseconds(value);
  MemberSchema member = (*this)(name, duration);
  value = static_cast<uint64_t>(to_ms(duration));
  return member;
}

MemberSchema Fields::milliseconds(const char* name, uint64_t& value, bool& negative) {
  std::string text = (negative ? "-" : "") + duration_text(std::chrono::milliseconds(value));
  MemberSchema member = (*this)(name, text);
  negative = text.starts_with('-');
  value =
      static_cast<uint64_t>(to_ms(duration_of(std::string_view(text).substr(negative ? 1 : 0))));
  const std::string pattern = std::string(kDurationForm.pattern).insert(1, "-?");
  return member.text({R"(a duration such as "10s", or "-10s" for a step back)", pattern.c_str()});
}

MemberSchema Fields::share(const char* name, uint64_t& per_million) {
  constexpr uint64_t kInOnePercent = 10'000;
  std::string text = fmt::format("{}%", static_cast<double>(per_million) / kInOnePercent);
  MemberSchema member = (*this)(name, text);
  std::string_view rest = text;
  per_million = take_quantity(rest, [](std::string_view) { return kInOnePercent; });
  return member.text({R"(a share of the packets, such as "5%" or "0.1%")",
                      R"(^(100|[0-9]{1,2}(\.[0-9]{1,4})?) ?%$)"});
}

}  // namespace dogfs::sim
