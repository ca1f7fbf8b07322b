#include "core/s3/json_reader.h"

#include <string>

#include <nlohmann/json.hpp>

#include "tests/doctest.h"

namespace dogfs::s3 {
namespace {

std::string flaw_of(const std::string& text) {
  const auto read = read_json_object(text);
  return read ? "none" : read.error();
}

std::string list_of_objects(size_t count) {
  std::string out = R"({"a":[{})";
  for (size_t i = 1; i < count; ++i) out += ",{}";
  return out + "]}";
}

TEST_CASE("a JSON object is read whole") {
  const std::string text = R"({"a":[1,-2,0.5,true,null,{"a":"b"}],"b":{"a":{}}})";
  const auto read = read_json_object(text);
  REQUIRE(read.has_value());
  CHECK_EQ(read->dump(), text);
}

TEST_CASE("JSON that is no object, or has a name twice, is refused") {
  CHECK_EQ(flaw_of("[]"), "is not a JSON object");
  CHECK_EQ(flaw_of(R"({"a":1,"b":{},"a":2})"), "has a name twice in one object");
  for (const char* text : {"", "{", "{} {}", "{\"a\":\"\xff\"}"})
    CHECK(flaw_of(text).starts_with("is not valid JSON"));
}

TEST_CASE("depth and values of JSON are bounded") {
  const auto nested = [](size_t depth) {
    return "{\"a\":" + std::string(depth - 1, '[') + std::string(depth - 1, ']') + '}';
  };
  CHECK_EQ(flaw_of(nested(kJsonDepthMax)), "none");
  CHECK_EQ(flaw_of(nested(kJsonDepthMax + 1)), "is nested too deeply");
  CHECK_EQ(flaw_of(list_of_objects(kJsonValuesMax - 2)), "none");
  CHECK_EQ(flaw_of(list_of_objects(kJsonValuesMax - 1)), "has more than 20000 values");
}

}  // namespace
}  // namespace dogfs::s3
