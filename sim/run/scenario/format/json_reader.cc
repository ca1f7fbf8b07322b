#include "sim/run/scenario/format/json_reader.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "core/base/nearest_word.h"

namespace dogfs::sim {
namespace {

using nlohmann::json;

constexpr std::string_view kUtf8Mark = "\xef\xbb\xbf";
constexpr size_t kQuotedBytesMax = 40;

// Characters that word processors and web pages put into a text.
struct StrayCharacter {
  std::string_view bytes;
  std::string_view advice;
};
constexpr std::string_view kCurlyQuote = "this is a typographic quote; use the straight quote \"";
constexpr std::string_view kClosingCurlyQuote = "\u201d";
constexpr StrayCharacter kStrays[] = {
    {"\u201c", kCurlyQuote},
    {kClosingCurlyQuote, kCurlyQuote},
    {"\u201e", kCurlyQuote},
    {"\u2018", kCurlyQuote},
    {"\u2019", kCurlyQuote},
    {"\u00ab", kCurlyQuote},
    {"'", "this is a single quote; use the double quote \""},
    {"`", "this is a backtick; use the double quote \", and leave out the fence of a code block"},
    {"\u00a0", "this is a no-break space; use a plain space"},
    {"\u200b", "this is an invisible zero-width space; delete it"},
    {kUtf8Mark, "this is an invisible byte order mark; delete it"},
};

bool continues_character(char byte) { return (static_cast<uint8_t>(byte) & 0xc0U) == 0x80; }

bool is_of_bare_word(char byte) {
  return (byte >= '0' && byte <= '9') || (byte >= 'a' && byte <= 'z') ||
         (byte >= 'A' && byte <= 'Z') || std::string_view("_-+.$").contains(byte);
}

// Quotes and escapes `text`, shortened to fit in a message.
std::string quoted_briefly(std::string_view text) {
  const std::string brief =
      std::string(text.substr(0, kQuotedBytesMax)) + (text.size() > kQuotedBytesMax ? "..." : "");
  return json(brief).dump(-1, ' ', false, json::error_handler_t::replace);
}

class JsonReader {
 public:
  explicit JsonReader(std::string_view text, std::string_view sought = {})
      : text_(text.substr(text.starts_with(kUtf8Mark) ? kUtf8Mark.size() : 0)), sought_(sought) {}

  Result<json> read_whole() {
    if (text_.starts_with("\xff\xfe") || text_.starts_with("\xfe\xff") ||
        (text_.size() > 1 && (text_[0] == '\0') != (text_[1] == '\0')))
      return fail(syntax_error(0, "the file is in UTF-16; save it as UTF-8"));
    TRY_VOID(skip_blanks());
    if (ended()) return fail(syntax_error(at_, "the file is empty; a scenario begins with {"));
    found_at_ = at_;
    TRY(whole, read_value(0));
    TRY_VOID(skip_blanks());
    if (!ended()) return fail(unexpected("the end of the file, since all brackets are closed"));
    return whole;
  }

  std::string position_of_sought_member() const { return place(found_at_); }

 private:
  bool ended() const { return at_ == text_.size(); }
  std::string_view rest() const { return text_.substr(at_); }
  bool take(char wanted) {
    if (!rest().starts_with(wanted)) return false;
    ++at_;
    return true;
  }
  std::string_view read_bare_word() const {
    const std::string_view text = rest();
    return {text.begin(), std::ranges::find_if_not(text, is_of_bare_word)};
  }

  // Formats `offset` as a line and a column. Columns count characters, not bytes, as editors do.
  std::string place(size_t offset) const {
    size_t line = 1;
    size_t column = 1;
    for (size_t i = 0; i < offset; ++i) {
      const bool breaks = text_[i] == '\n' || (text_[i] == '\r' && text_.substr(i, 2) != "\r\n");
      line += breaks ? 1 : 0;
      column = breaks ? 1 : column + (continues_character(text_[i]) ? 0 : 1);
    }
    return fmt::format("line {}, column {}", line, column);
  }
  Error syntax_error(size_t offset, std::string_view words) const {
    return {Code::kInvalid, fmt::format("{}: {}", place(offset), words)};
  }
  Error unexpected(std::string_view expected) const {
    if (ended()) return syntax_error(at_, fmt::format("expected {}, but the file ends", expected));
    for (const StrayCharacter& stray : kStrays)
      if (rest().starts_with(stray.bytes)) return syntax_error(at_, stray.advice);
    size_t size = std::max<size_t>(1, read_bare_word().size());
    while (size < rest().size() && continues_character(rest()[size])) ++size;
    return syntax_error(at_, fmt::format("expected {}, found {}", expected,
                                         quoted_briefly(rest().substr(0, size))));
  }

  // Skips whitespace and comments.
  Result<void> skip_blanks() {
    for (;;) {
      at_ = std::min(text_.find_first_not_of(" \t\r\n", at_), text_.size());
      if (rest().starts_with("//") || rest().starts_with('#')) {
        at_ = std::min(text_.find_first_of("\r\n", at_), text_.size());
        continue;
      }
      if (!rest().starts_with("/*")) return {};
      const size_t end = text_.find("*/", at_ + 2);
      if (end == std::string_view::npos)
        return fail(syntax_error(at_, "this comment never ends; close it with */"));
      at_ = end + 2;
    }
  }

  Result<json> read_value(size_t depth) {
    if (rest().starts_with('"')) return read_text();
    if (!rest().starts_with('{') && !rest().starts_with('[')) return read_word();
    if (depth == kJsonDepthMax)
      return fail(
          syntax_error(at_, fmt::format("more than {} brackets are open here; no scenario is "
                                        "nested so deeply",
                                        kJsonDepthMax)));
    return read_brackets(depth + 1);
  }

  // Parses a number, true, false or null.
  Result<json> read_word() {
    const std::string_view word = read_bare_word();
    if (word.empty()) return fail(unexpected("a value"));
    json value = json::parse(word, nullptr, false);
    if (!value.is_discarded()) {
      at_ += word.size();
      return value;
    }
    if (word.find_first_not_of("0123456789+-.e") == std::string_view::npos)
      return fail(syntax_error(
          at_, fmt::format("{} is no number; write numbers like 7 or 0.5", quoted_briefly(word))));
    const std::string meant = nearest_word(word.substr(0, kQuotedBytesMax), {"true", "false"});
    if (!meant.empty())
      return fail(syntax_error(
          at_, fmt::format("{} is no value; did you mean {}?", quoted_briefly(word), meant)));
    const std::string_view all = rest().substr(0, rest().find_first_of(",]} \t\r\n"));
    return fail(syntax_error(at_, "this value needs double quotes: " + quoted_briefly(all)));
  }

  Result<json> read_text() {
    const size_t begin = at_++;
    while (!take('"')) {
      if (ended() || text_[at_] == '\n' || text_[at_] == '\r') return fail(unclosed_text(begin));
      if (static_cast<uint8_t>(text_[at_]) < ' ')
        return fail(
            syntax_error(at_, "a text cannot hold a tab or a control character; use a space"));
      if (!take('\\')) {
        ++at_;
        continue;
      }
      if (ended() || !std::string_view("\"\\/bfnrtu").contains(text_[at_]))
        return fail(syntax_error(at_ - 1, R"(this backslash begins no escape; write \\ for one)"));
      ++at_;
    }
    const std::string_view token = text_.substr(begin, at_ - begin);
    json value = json::parse(token, nullptr, false);
    if (!value.is_discarded()) return value;
    return fail(
        syntax_error(begin, token.contains("\\u")
                                ? R"(a \u in this text names no character; write the character)"
                                : "this text is not in UTF-8; save the file as UTF-8"));
  }
  Error unclosed_text(size_t begin) const {
    const size_t curly = text_.substr(0, at_).find(kClosingCurlyQuote, begin);
    if (curly != std::string_view::npos) return syntax_error(curly, kCurlyQuote);
    return syntax_error(begin, "this text has no closing \" on its line");
  }

  // Parses an object or a list.
  Result<json> read_brackets(size_t depth) {
    const size_t opened = at_;
    const bool object = text_[at_++] == '{';
    const char closer = object ? '}' : ']';
    const size_t path_size = path_.size();
    json whole = object ? json::object() : json::array();
    std::map<std::string, size_t> keys;  // the keys seen so far, with their offsets
    for (;;) {
      TRY_VOID(skip_blanks());
      if (take(closer)) return whole;
      TRY_VOID(check_still_open(opened, closer));
      TRY_VOID(object ? read_member(depth, keys, whole) : read_item(depth, whole));
      path_.resize(path_size);
      const size_t value_end = at_;
      TRY_VOID(skip_blanks());
      if (take(',') || rest().starts_with(closer)) continue;
      TRY_VOID(check_still_open(opened, closer));
      if (!object && rest().starts_with(':'))
        return fail(
            syntax_error(at_, fmt::format("a list has no keys; close the [ of {} before this "
                                          "key, or put the member into {{ }}",
                                          place(opened))));
      if (at_ > value_end ? begins_value() : rest().starts_with('{'))
        return fail(syntax_error(value_end, "a comma is missing after this value"));
      return fail(unexpected(fmt::format("a comma or {}", closer)));
    }
  }
  bool begins_value() const {
    return std::string_view("\"{[").contains(text_[at_]) || !read_bare_word().empty();
  }
  Result<void> check_still_open(size_t opened, char closer) const {
    if (!ended() && text_[at_] != '}' && text_[at_] != ']') return {};
    return fail(
        unexpected(fmt::format("{} to close the {} of {}", closer, text_[opened], place(opened))));
  }

  Result<void> read_item(size_t depth, json& list) {
    enter(fmt::format("[{}]", list.size()), at_);
    TRY(item, read_value(depth));
    list.push_back(std::move(item));
    return {};
  }

  Result<void> read_member(size_t depth, std::map<std::string, size_t>& keys, json& object) {
    const size_t begin = at_;
    if (!read_bare_word().empty())
      return fail(
          syntax_error(at_, "this key needs double quotes: " + quoted_briefly(read_bare_word())));
    if (!rest().starts_with('"')) return fail(unexpected("a key in double quotes"));
    TRY(text, read_text());
    const auto key = text.get<std::string>();
    if (const auto [first, fresh] = keys.emplace(key, begin); !fresh)
      return fail(
          syntax_error(begin, fmt::format("the key {} comes twice, first at {}; join the two, "
                                          "or remove one",
                                          quoted_briefly(key), place(first->second))));
    TRY_VOID(skip_blanks());
    if (!take(':')) return fail(unexpected("a colon after the key " + quoted_briefly(key)));
    TRY_VOID(skip_blanks());
    enter("." + key, begin);
    TRY(value, read_value(depth));
    object[key] = std::move(value);
    return {};
  }

  void enter(const std::string& step, size_t offset) {
    path_ += step;
    if (!sought_.starts_with(path_)) return;
    const std::string_view below = sought_.substr(path_.size());
    if (below.empty() || below.starts_with('.') || below.starts_with('[')) found_at_ = offset;
  }

  const std::string_view text_;
  const std::string_view sought_;  // the JSON path whose position is wanted
  size_t at_ = 0;
  size_t found_at_ = 0;
  std::string path_ = "$";  // the JSON path of the value that is being read
};

}  // namespace

Result<json> read_json(std::string_view text) {
  if (text.size() > kJsonBytesMax)
    return fail(Code::kInvalid, "the file has more than {} MiB, so it is no scenario file",
                kJsonBytesMax >> 20U);
  return JsonReader(text).read_whole();
}

std::string position_in_json(std::string_view text, std::string_view path) {
  JsonReader reader(text, path);
  return reader.read_whole() ? reader.position_of_sought_member() : "line 1, column 1";
}

}  // namespace dogfs::sim
