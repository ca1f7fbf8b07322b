// What messages say of themselves, beside the .proto file and what protobuf makes of it.
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "core/proto/namespace.pb.h"
#include "core/proto/namespace_codec.h"
#include "core/proto/namespace_fields.h"
#include "core/proto/namespace_queries.pb.h"
#include "core/proto/namespace_replies.pb.h"

#include "tests/core/proto/namespace_samples.h"
#include "tests/core/proto/schema_fields.h"

#include "tests/doctest.h"

namespace dogfs::proto {
namespace {

// A field as a description has it. That of a message has the fields of that message.
struct Described {
  SchemaField field;
  std::vector<Described> inner;
};

// Notes the fields of a description (wire_writer.h) and leaves their values alone.
class Lister {
 public:
  template <class T>
  static std::vector<Described> fields_of() {
    Lister lister;
    T message;
    message.describe(lister);
    return std::move(lister.fields_);
  }

  template <class T>
  void operator()(int number, std::string_view name, const T&, size_t = 0) {
    add<T>(number, name, "");
  }
  template <class T>
  void operator()(int number, std::string_view name, const std::optional<T>&, size_t = 0) {
    constexpr bool kMarked =
        (WireNumeric<T> && !std::is_same_v<T, placement::Policy>) || std::is_same_v<T, std::string>;
    add<T>(number, name, kMarked ? "optional" : "");
  }
  template <class T>
  void operator()(int number, std::string_view name, const std::vector<T>&, size_t, size_t = 0) {
    add<T>(number, name, "repeated");
  }
  template <class T>
  void always(int number, std::string_view name, const T&, size_t = 0) {
    add<T>(number, name, "optional");
  }
  template <class T>
  void if_set(int number, std::string_view name, const T&) {
    add<T>(number, name, "");
  }
  template <class T>
  void fixed(int number, std::string_view name, const T&) {
    put(number, name, std::string(WireFixed<T>::kName), "");
  }
  template <class Range>
  void ranges(int offsets, std::string_view offsets_name, int lengths,
              std::string_view lengths_name, const std::vector<Range>&, size_t) {
    add<uint64_t>(offsets, offsets_name, "repeated");
    add<uint64_t>(lengths, lengths_name, "repeated");
  }
  void constant(int number, std::string_view name, uint32_t) { add<uint32_t>(number, name, ""); }
  template <class... Kinds>
  void one_of(std::string_view, const std::variant<Kinds...>&) {
    (add<Kinds>(kFieldOf<Kinds>.number, kFieldOf<Kinds>.name, "oneof"), ...);
  }

 private:
  template <class T>
  void add(int number, std::string_view name, std::string_view label) {
    if constexpr (WireNumeric<T>) {
      put(number, name, std::string(WireNumber<T>::kName), label);
    } else if constexpr (std::is_same_v<T, std::string> || std::is_same_v<T, Sha256Digest>) {
      put(number, name, "bytes", label);
    } else {
      put(number, name, "", label);
      fields_.back().inner = fields_of<T>();
    }
  }
  void put(int number, std::string_view name, std::string type, std::string_view label) {
    fields_.push_back({.field = {.message = {},
                                 .name = std::string(name),
                                 .type = std::move(type),
                                 .label = std::string(label),
                                 .number = number},
                       .inner = {}});
  }

  std::vector<Described> fields_;
};

class Comparison {
 public:
  Comparison() {
    for (const std::string file : {"namespace", "cluster"}) {
      for (auto& field : schema_fields(file)) {
        if (file == "namespace") unseen_.insert(field.message);
        schema_.push_back(std::move(field));
      }
    }
  }

  // The message of that name has the fields that are described, and no others.
  void compare(const std::string& message, const std::vector<Described>& described) {
    CAPTURE(message);
    unseen_.erase(message);
    std::vector<SchemaField> expected;
    for (const auto& field : schema_)
      if (field.message == message) expected.push_back(field);
    CHECK_EQ(described.size(), expected.size());
    for (const auto& [field, inner] : described) {
      CAPTURE(field.name);
      const auto found = std::ranges::find(expected, field.number, &SchemaField::number);
      REQUIRE(found != expected.end());
      CHECK_EQ(field.name, found->name);
      CHECK_EQ(field.label, found->label);
      if (field.type.empty()) {
        compare(found->type, inner);
      } else {
        CHECK_EQ(field.type, found->type);
      }
    }
  }
  const std::set<std::string>& unseen() const { return unseen_; }

 private:
  std::vector<SchemaField> schema_;
  std::set<std::string> unseen_;  // messages of namespace.proto
};

template <class Variant>
struct OneOf {
  Variant value;
  void describe(auto& fields) { fields.one_of("", value); }
};

TEST_CASE("messages are described as the .proto file has them") {
  Comparison comparison;
  comparison.compare("Command", Lister::fields_of<metadata::Command>());
  comparison.compare("Query", Lister::fields_of<metadata::Question>());
  comparison.compare("ExportRequest", Lister::fields_of<ExportQuestion>());
  comparison.compare("ExportReply", Lister::fields_of<ExportPart>());
  comparison.compare("RewriteTask", Lister::fields_of<metadata::RewriteTask>());
  // Beside their alternatives these have a refusal, which golden bytes hold.
  const Described refused{{{}, "refused", "Refusal", "oneof", 1}, {}};
  auto replies = Lister::fields_of<OneOf<metadata::Reply>>();
  replies.push_back(refused);
  comparison.compare("CommandReply", replies);
  auto answers = Lister::fields_of<OneOf<metadata::Answer>>();
  answers.push_back(refused);
  comparison.compare("QueryReply", answers);
  CHECK_EQ(comparison.unseen(), std::set<std::string>{"Refusal"});
}

// Something that may stand in the way of a reader: damage, fields that nobody knows, another
// message behind.
std::string disturbed(std::string bytes, const std::string& other, Random& random) {
  const size_t at = random.below(bytes.size() + 1);
  switch (random.below(7)) {
    case 0: return bytes.substr(0, at);
    case 1: return bytes + other;
    case 2: return other + bytes + other;
    case 3: return bytes.insert(at, std::string("\xf8\x07\x01", 3));  // field 127 is 1
    case 4: return bytes.insert(at, "\xfb\x07\x08\x05\xfc\x07");      // field 127, a group
    case 5: return bytes.insert(at, 1, static_cast<char>(random.next()));
    default: break;
  }
  for (uint64_t i = random.between(1, 3); i > 0 && !bytes.empty(); --i) {
    char& spoiled = bytes[random.below(bytes.size())];
    spoiled = static_cast<char>(static_cast<uint8_t>(spoiled) ^ (1U << random.below(8)));
  }
  return bytes;
}

// Servers of different builds read one log, and some had protobuf do it.
template <class Message, class Decode>
void check_like_protobuf(const std::string& bytes, Decode decode) {
  Message message;
  const auto ours = decode(bytes);
  if (!message.ParseFromString(bytes)) {
    CHECK_FALSE(ours.has_value());
    return;
  }
  CHECK((ours.has_value() || ours.error().code != Code::kCorrupt));
  const auto plain = decode(message.SerializeAsString());
  CHECK_EQ(ours.has_value(), plain.has_value());
  if (ours && plain) CHECK((*ours == *plain));
}

TEST_CASE("damaged and strange messages mean what they mean to protobuf") {
  Random random(7);
  for (int i = 0; i < 20'000; ++i) {
    const auto draw = [&](size_t kinds) { return random.below(kinds); };
    const auto any_command = [&] {
      return encode_command(command(draw(std::variant_size_v<metadata::Operation>), random));
    };
    check_like_protobuf<Command>(disturbed(any_command(), any_command(), random), decode_command);
    const auto any_answer = [&] {
      return encode_answer(answer(draw(std::variant_size_v<metadata::Answer>), random));
    };
    check_like_protobuf<QueryReply>(disturbed(any_answer(), any_answer(), random), decode_answer);
  }
}

}  // namespace
}  // namespace dogfs::proto
