#include "sim/run/scenario/format/json_reader.h"

#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

#include "core/base/random.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

constexpr std::string_view kTypedJson =
    "\xef\xbb\xbf// first\r\n"
    "{\"a\": [1, -2.5, true, null,], # second\r\n"
    " /* third\r\n */ \"b\": {\"c\": \"// \\\"kept\\\" \\u00e9 /* */\",},} // last";

std::string refusal_of_json(std::string_view text) {
  const auto read = read_json(text);
  return read ? "taken" : read.error().message;
}

TEST_CASE("comments, trailing commas, a byte order mark and CRLF change nothing") {
  CHECK_EQ(read_json(kTypedJson).value().dump(),
           "{\"a\":[1,-2.5,true,null],\"b\":{\"c\":\"// \\\"kept\\\" \u00e9 /* */\"}}");
  CHECK_EQ(position_in_json(kTypedJson, "$.a[2]"), "line 2, column 17");
  CHECK_EQ(position_in_json(kTypedJson, "$.b.c"), "line 4, column 11");
  CHECK_EQ(position_in_json(kTypedJson, "$.b.absent"), "line 4, column 5");
}

TEST_CASE("a mistake of syntax is named with its line and column") {
  const std::string_view cases[][2] = {
      {" ", "line 1, column 2: the file is empty"},
      {"{\u201ca\u201d: 1}", "line 1, column 2: this is a typographic quote"},
      {"{\"\u00e9\u201d: 1}", "line 1, column 4: this is a typographic quote"},
      {"{'a': 1}", "line 1, column 2: this is a single quote"},
      {"{\"a\":\u00a01}", "line 1, column 6: this is a no-break space"},
      {"{\r\n at: 1}", "line 2, column 2: this key needs double quotes: \"at\""},
      {"[5s]", "line 1, column 2: this value needs double quotes: \"5s\""},
      {"[True]", "line 1, column 2: \"True\" is no value; did you mean true?"},
      {"[007]", "line 1, column 2: \"007\" is no number"},
      {"{\"a\": 1 // one\n \"b\": 2}", "line 1, column 8: a comma is missing"},
      {"[{}{}]", "line 1, column 4: a comma is missing"},
      {"[1,,2]", "line 1, column 4: expected a value, found \",\""},
      {"{\"a\" = 1}", "line 1, column 6: expected a colon after the key \"a\""},
      {"{\"a\": [1}", "line 1, column 9: expected ] to close the [ of line 1, column 7"},
      {"{\"a\": [1, \"b\": 2}", "line 1, column 14: a list has no keys"},
      {"{\"a\": 1",
       "line 1, column 8: expected } to close the { of line 1, column 1, but the file"},
      {"{}}", "line 1, column 3: expected the end of the file"},
      {"[\"a\n\"]", "line 1, column 2: this text has no closing"},
      {R"(["C:\data"])", "line 1, column 5: this backslash"},
      {"[\"\xe9\"]", "line 1, column 2: this text is not in UTF-8"},
      {"[] /* a", "line 1, column 4: this comment never ends"},
      {"\xff\xfe{", "line 1, column 1: the file is in UTF-16"},
      {std::string_view("{\0}\0", 4), "line 1, column 1: the file is in UTF-16"},
      {"[{\"a\": {\"b\": 1,\n\"\\u0062\": 2}}]",
       "line 2, column 1: the key \"b\" comes twice, first at line 1, column 9"}};
  for (const auto& each : cases) {
    const std::string said = refusal_of_json(each[0]);
    CHECK_MESSAGE(said.starts_with(each[1]), said);
  }
}

TEST_CASE("a text that is too deep or too long is refused") {
  CHECK(read_json(std::string(kJsonDepthMax, '[') + std::string(kJsonDepthMax, ']')));
  CHECK(refusal_of_json(std::string(100'000, '[')).contains("column 33: more than 32 brackets"));
  CHECK(refusal_of_json(std::string(kJsonBytesMax, ' ') + "1").contains("more than 4 MiB"));
}

TEST_CASE("a damaged text is read as strict JSON reads it, or refused with a place") {
  const std::string sound = read_json(kTypedJson).value().dump(1);
  Random random(1);
  for (int i = 0; i < 2000; ++i) {
    std::string text = sound.substr(0, random.chance(1, 4) ? random.between(1, 60) : sound.size());
    text[random.below(text.size())] = static_cast<char>(random.between(1, 255));
    const auto strict = nlohmann::json::parse(text, nullptr, false);
    const auto read = read_json(text);
    if (read)
      CHECK_MESSAGE((strict.is_discarded() || strict == *read), text);
    else if (!read.error().message.contains("comes twice"))
      CHECK_MESSAGE((strict.is_discarded() && read.error().message.starts_with("line ")), text);
  }
}

}  // namespace
}  // namespace dogfs::sim
