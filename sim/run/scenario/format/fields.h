#pragma once
// Fields: reads named members of a JSON object into variables, writes them, or describes them as
// JSON Schema. A function that names the members of a type thus serves all three purposes:
//
//   field("disks", shape.disks).range(1, 4, "1 to 4 data directories of each chunk server");
//
// Input must match the schema that the same function describes. Pure.

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "core/base/time.h"

namespace dogfs::sim {

// Format and parse durations like "200ms". Parsing also accepts "1h", "1m30s" and "1.5 s".
std::string duration_text(Duration duration);
Duration duration_of(std::string_view text);
// Format and parse sizes like "4MiB" and "100B". Parsing also accepts "8KB" and "1.5 GiB".
std::string size_text(uint64_t bytes);
uint64_t size_of(std::string_view text);

class Fields;
struct ObjectSchema;

struct TextForm {
  const char* expected;
  const char* pattern = nullptr;
  const char* definition = nullptr;  // the name of a form that several members share
};
inline constexpr TextForm kNodeName{R"(one name, such as "chunk-3")", "^[^,]+$", "node_name"};

// Says which values one member takes. Does nothing while Fields reads or writes. An `expected` text
// follows the word "expected" in the message that refuses another value.
class MemberSchema {
 public:
  MemberSchema() = default;
  MemberSchema(ObjectSchema& object, std::string name);

  MemberSchema& required(bool is_required = true);
  // Takes the member out of the schema, so that a file cannot have it.
  void refused_if(bool is_refused);

  // Each of these replaces the form that the member's type implies.
  MemberSchema& is(const char* type, std::string_view expected);
  MemberSchema& range(int64_t least, int64_t most, std::string_view expected);
  MemberSchema& text(const TextForm& form);
  // Without `expected`, the message lists the words.
  MemberSchema& one_of(std::vector<std::string_view> words, std::string_view expected = {});
  MemberSchema& nodes();

  // Each of these builds on the form so far.
  MemberSchema& with(const char* keyword, const nlohmann::json& value);
  MemberSchema& object(const std::function<void(Fields)>& members);
  MemberSchema& alternative(const std::function<void(Fields)>& members);
  MemberSchema& list(size_t least, size_t most, std::string_view expected);
  // Moves the form to the schema's definitions, and refers to it there.
  MemberSchema& named(const char* definition);

 private:
  ObjectSchema* object_ = nullptr;
  nlohmann::json* schema_ = nullptr;
  std::string name_;
};

class Fields {
 public:
  // The JSON object must outlive the result. A variable whose member is absent keeps its value.
  static Fields reading(const nlohmann::ordered_json& from) { return {&from, nullptr, nullptr}; }
  static Fields writing(nlohmann::ordered_json& into) { return {nullptr, &into, nullptr}; }
  // Returns the schema of the object with these members, and adds to `definitions`.
  static nlohmann::json schema_of(const std::function<void(Fields)>& members,
                                  nlohmann::json& definitions);

  // Says what is expected in place of the whole object. By default the members are listed.
  void about(std::string_view expected);

  // Copies a flag, a text, a number or a list. A number is at least 1, unless it is given a
  // range(). For a list, the caller describes one item and then the list().
  template <class T>
  MemberSchema operator()(const char* name, T& value);
  MemberSchema operator()(const char* name, Duration& value);
  template <class T>
  MemberSchema operator()(const char* name, std::optional<T>& value) {
    if (needs(name)) value.emplace();
    return value ? (*this)(name, *value) : MemberSchema();
  }
  // Copies a node name, or a list of node names (node_sets.h).
  MemberSchema nodes(const char* name, std::string& list);
  MemberSchema size(const char* name, uint64_t& bytes);
  MemberSchema size(const char* name, uint32_t& bytes);
  MemberSchema sizes(const char* name, uint64_t& least, uint64_t& most, std::string_view example);
  // Copies a rate that the JSON spells like "10Mbit".
  MemberSchema bit_rate(const char* name, uint64_t& bits_per_second);
  // Copies a number of milliseconds that the JSON spells as a duration.
  MemberSchema milliseconds(const char* name, uint64_t& value);
  // Copies a signed duration, which has a minus sign if `negative`.
  MemberSchema milliseconds(const char* name, uint64_t& value, bool& negative);
  // Copies a fraction that the JSON spells like "0.5%".
  MemberSchema share(const char* name, uint64_t& per_million);
  // Copies an enumeration. `words` has the name of each value, starting at 0.
  template <class Choice>
  MemberSchema choice(const char* name, Choice& value, std::span<const std::string_view> words) {
    std::string word(words[static_cast<size_t>(value)]);
    (*this)(name, word);
    for (size_t i = 0; i < words.size(); ++i)
      if (words[i] == word) value = static_cast<Choice>(i);
    return describe(name).one_of({words.begin(), words.end()});
  }

  // The three directions apart. input() is null unless a member of this name is being read.
  const nlohmann::ordered_json* input(const char* name) const;
  nlohmann::ordered_json* output(const char* name);
  MemberSchema describe(const char* name);
  // Whether the member is being read or described, so that it needs a variable.
  bool needs(const char* name) const { return schema_ != nullptr || input(name) != nullptr; }

 private:
  Fields(const nlohmann::ordered_json* from, nlohmann::ordered_json* into, ObjectSchema* schema)
      : from_(from), into_(into), schema_(schema) {}

  const nlohmann::ordered_json* from_;
  nlohmann::ordered_json* into_;
  ObjectSchema* schema_;
};

}  // namespace dogfs::sim
