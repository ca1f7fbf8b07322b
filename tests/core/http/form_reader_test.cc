// Forms as browsers and scripts send them, split at any byte.
#include "core/http/form_reader.h"

#include <vector>

#include "tests/doctest.h"

namespace dogfs::http {
namespace {

struct Field {
  std::string name;
  std::optional<std::string> filename;
  std::string content;
  bool operator==(const Field&) const = default;
};

// Parses all parts, `at_once` bytes at a time. Returns nothing for a broken or unfinished form.
std::optional<std::vector<Field>> read_form(std::string_view body, size_t at_once) {
  FormReader reader("XX");
  std::vector<Field> out;
  for (;;) {
    switch (reader.next()) {
      case FormReader::Event::kWaits:
        if (body.empty()) return std::nullopt;
        reader.add(body.substr(0, at_once));
        body.remove_prefix(std::min(at_once, body.size()));
        break;
      case FormReader::Event::kPart:
        out.push_back({reader.part().name, reader.part().filename, {}});
        break;
      case FormReader::Event::kBytes: out.back().content += reader.take(); break;
      case FormReader::Event::kPartEnd: break;
      case FormReader::Event::kEnd: return out;
      case FormReader::Event::kBroken: return std::nullopt;
    }
  }
}

TEST_CASE("a form gives its fields and its file, however it is cut") {
  const std::string body =
      "preamble\r\n--XX\r\nContent-Disposition: form-data; name=\"key\"\r\n\r\na/${filename}\r\n"
      "--XX  \r\nContent-Type: text/plain\r\ncontent-disposition: form-data; name=empty\r\n\r\n\r\n"
      "--XX\r\nContent-Disposition: form-data; name=\"file\"; "
      "filename=\"C:\\a%22b\\\"c.txt\"\r\n\r\n"
      "\r\n--X\r\n--XY \r\r\n--XX--\r\nepilogue";
  const std::vector<Field> expected = {
      {"key", std::nullopt, "a/${filename}"},
      {"empty", std::nullopt, ""},
      {"file", "C:\\a\"b\"c.txt", "\r\n--X\r\n--XY \r"},
  };
  for (size_t at_once = 1; at_once <= body.size(); ++at_once) {
    CAPTURE(at_once);
    CHECK((read_form(body, at_once) == expected));
  }
}

TEST_CASE("a name beyond ASCII may come twice, and the exact one counts") {
  const auto form = read_form(
      "--XX\r\nContent-Disposition: form-data; name=\"file\"; filename=\"?.txt\"; "
      "filename*=UTF-8''%e2%82%ac.txt\r\n\r\n1\r\n--XX--",
      100);
  REQUIRE(form);
  CHECK_EQ(form->at(0).filename, "€.txt");
}

TEST_CASE("what is no form is broken") {
  for (const char* wrong :
       {"", "--XX", "--XXY\r\n", "--XX\r\n\r\n\r\n--XX--", "--XX\r\nA: b\r\n\r\n",
        "--XX\r\nContent-Disposition: attachment; name=a\r\n\r\n\r\n--XX--",
        "--XX\r\nContent-Disposition: form-data\r\n\r\n\r\n--XX--",
        "--XX\r\nContent-Disposition: form-data; name=a\r\n\r\n12"}) {
    CAPTURE(wrong);
    CHECK_FALSE(read_form(wrong, 7));
  }
  const std::string endless = "--XX\r\nA: " + std::string(10'000, 'a');
  CHECK_FALSE(read_form(endless, 1000));
}

TEST_CASE("the boundary is a parameter of the content's type") {
  CHECK_EQ(FormReader::boundary("multipart/form-data; boundary=abc"), "abc");
  CHECK_EQ(FormReader::boundary("Multipart/Form-Data; a=b; Boundary=\"a b\""), "a b");
  for (const char* wrong : {"", "text/plain; boundary=abc", "multipart/form-data",
                            "multipart/form-data; boundary=", "multipart/form-data; boundary"})
    CHECK_FALSE(FormReader::boundary(wrong));
}

}  // namespace
}  // namespace dogfs::http
