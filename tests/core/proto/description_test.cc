// Compares DogFS's message codec with libprotobuf, which gets the schema that dogfs-schema prints.
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <string>

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>

#include "core/proto/admin_messages.h"
#include "core/proto/group_news.h"
#include "core/proto/namespace_codec.h"
#include "core/proto/raft_codec.h"
#include "core/proto/snapshot_messages.h"
#include "tools/schema/schema.h"

#include "tests/core/proto/golden.h"
#include "tests/core/proto/namespace_samples.h"

#include "tests/doctest.h"

namespace dogfs::proto {
namespace {

namespace protobuf = google::protobuf;

class Libprotobuf {
 public:
  Libprotobuf() {
    std::string folder = std::filesystem::temp_directory_path() / "dogfs-schema-XXXXXX";
    REQUIRE((::mkdtemp(folder.data()) != nullptr));
    std::ofstream(folder + "/dogfs.proto") << schema::proto_text(schema::described_messages());
    const int status =
        // NOLINTNEXTLINE(bugprone-command-processor): a fixed command in a folder of the test
        std::system(fmt::format("cd '{}' && protoc -o set dogfs.proto", folder).c_str());
    std::ifstream compiled(folder + "/set");
    std::filesystem::remove_all(folder);
    REQUIRE_EQ(status, 0);
    protobuf::FileDescriptorSet files;
    REQUIRE(files.ParseFromIstream(&compiled));
    REQUIRE((pool_.BuildFile(files.file(0)) != nullptr));
  }

  // Parses and serializes `bytes` with libprotobuf. Returns nothing if they do not parse.
  std::optional<std::string> rewritten(const std::string& name, const std::string& bytes) {
    const auto* type = pool_.FindMessageTypeByName("dogfs.described." + name);
    const std::unique_ptr<protobuf::Message> message(factory_.GetPrototype(type)->New());
    const protobuf::LogSilencer silent_about_bad_utf8;
    if (!message->ParseFromString(bytes)) return std::nullopt;
    return message->SerializeAsString();
  }

 private:
  protobuf::DescriptorPool pool_;
  protobuf::DynamicMessageFactory factory_;
};

// Mutates an encoded message to challenge a decoder: damage, unknown fields, or a second message
// appended.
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

// Servers of different builds read the same log, and older builds parse it with libprotobuf.
void check_like_protobuf(Libprotobuf& library, const std::string& name, const std::string& bytes,
                         auto decode) {
  const auto theirs = library.rewritten(name, bytes);
  const auto ours = decode(bytes);
  if (!theirs) {
    CHECK_FALSE(ours.has_value());
    return;
  }
  CHECK((ours.has_value() || ours.error().code != Code::kCorrupt));
  const auto plain = decode(*theirs);
  CHECK_EQ(ours.has_value(), plain.has_value());
  if (ours && plain) CHECK((*ours == *plain));
}

TEST_CASE("damaged and strange messages mean what they mean to protobuf") {
  Libprotobuf library;
  Random random(7);
  for (int i = 0; i < 20'000; ++i) {
    const auto draw = [&](size_t kinds) { return random.below(kinds); };
    const auto any_command = [&] {
      return encode_command(command(draw(std::variant_size_v<metadata::Operation>), random));
    };
    check_like_protobuf(library, "Command", disturbed(any_command(), any_command(), random),
                        decode_command);
    const auto any_answer = [&] {
      return encode_answer(answer(draw(std::variant_size_v<metadata::Answer>), random));
    };
    check_like_protobuf(library, "QueryReply", disturbed(any_answer(), any_answer(), random),
                        decode_answer);
  }
}

template <class Message>
Result<std::string> read_and_written(std::string_view bytes) {
  Message message;
  TRY_VOID(from_wire(bytes, message));
  return to_wire(message);
}

// Each example in golden/calls.txt was written by libprotobuf, with every field set.
TEST_CASE("calls keep their bytes, and damaged calls mean what they mean to protobuf") {
  Libprotobuf library;
  Random random(7);
  Golden golden("calls");
  const auto check_call = [&](const std::string& name,
                              Result<std::string> (*rewrite)(std::string_view)) {
    CAPTURE(name);
    const std::string digits = golden.kept(name);
    REQUIRE_MESSAGE(!digits.empty(), "golden/calls.txt needs an example");
    std::string bytes;
    for (size_t i = 0; i < digits.size(); i += 2)
      bytes += static_cast<char>(std::stoi(digits.substr(i, 2), nullptr, 16));
    golden.check(name, rewrite(bytes).value_or(""));
    CHECK((library.rewritten(name, bytes) == bytes));
    for (int i = 0; i < 200; ++i)
      check_like_protobuf(library, name, disturbed(bytes, bytes, random), rewrite);
  };
#define CALL_MESSAGE(Name) check_call(#Name, read_and_written<struct Name>);
#include "core/proto/messages.def"
  golden.finish();
}

}  // namespace
}  // namespace dogfs::proto
