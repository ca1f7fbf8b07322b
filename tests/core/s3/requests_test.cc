// Tests S3's XML bodies: malformed input is refused, and text is escaped correctly.
#include "core/s3/requests.h"

#include "core/s3/xml.h"

#include "tests/doctest.h"

namespace dogfs::s3 {
namespace {

TEST_CASE("a completion names its parts in order") {
  const auto parts = read_completion(
      "<CompleteMultipartUpload xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">"
      "<Part><PartNumber>1</PartNumber><ETag>\"aa\"</ETag><ChecksumCRC32>AAAAAA==</ChecksumCRC32></"
      "Part>"
      "<Part><ETag>bb</ETag><PartNumber>3</PartNumber></Part></CompleteMultipartUpload>");
  REQUIRE(parts);
  REQUIRE_EQ(parts->size(), 2);
  CHECK_EQ((*parts)[0].tag, "aa");
  CHECK((*parts)[0].checksum == std::pair(Algorithm::kCrc32, std::string("AAAAAA==")));
  CHECK_EQ((*parts)[1].number, 3);
  const auto twice = read_completion(
      "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>a</ETag></Part>"
      "<Part><PartNumber>1</PartNumber><ETag>b</ETag></Part></CompleteMultipartUpload>");
  REQUIRE(twice);
  REQUIRE_EQ(twice->size(), 1);
  CHECK_EQ(twice->front().tag, "b");
  const auto refused = [](std::string_view xml) { return read_completion(xml).error().code; };
  CHECK_EQ(refused("<CompleteMultipartUpload/>"), ErrorCode::kMalformedXml);
  CHECK_EQ(refused("not XML"), ErrorCode::kMalformedXml);
  CHECK_EQ(refused("<Other/>"), ErrorCode::kMalformedXml);
  CHECK_EQ(
      refused("<CompleteMultipartUpload><Part><PartNumber>2</PartNumber><ETag>a</ETag></Part>"
              "<Part><PartNumber>1</PartNumber><ETag>a</ETag></Part></CompleteMultipartUpload>"),
      ErrorCode::kInvalidPartOrder);
}

TEST_CASE("a deletion keeps the spaces of its keys") {
  const auto deletion = read_deletion(
      "<Delete><Quiet>true</Quiet><Object><Key> a &amp; b </Key></Object><Object><Key> </Key>"
      "<ETag>\"t\"</ETag></Object></Delete>");
  REQUIRE(deletion);
  CHECK(deletion->quiet);
  CHECK_EQ(deletion->keys.at(0).key, " a & b ");
  CHECK_EQ(deletion->keys.at(1).key, " ");
  CHECK_EQ(deletion->keys.at(1).tag, "t");
}

TEST_CASE("tags are bounded, and none is there twice") {
  const auto tags = [](std::string_view inner) {
    return read_tags(fmt::format("<Tagging><TagSet>{}</TagSet></Tagging>", inner), 10);
  };
  const auto one = tags("<Tag><Key>a</Key><Value/></Tag>");
  REQUIRE(one);
  CHECK_EQ(one->at(0).name, "a");
  std::string many;
  for (int i = 0; i < 11; ++i) many += fmt::format("<Tag><Key>{}</Key><Value/></Tag>", i);
  CHECK_EQ(tags(many).error().code, ErrorCode::kInvalidTag);
  CHECK_EQ(tags("<Tag><Key>a</Key></Tag><Tag><Key>a</Key></Tag>").error().code,
           ErrorCode::kInvalidTag);
  const std::string long_name(129, 'n');
  CHECK_EQ(tags(fmt::format("<Tag><Key>{}</Key></Tag>", long_name)).error().code,
           ErrorCode::kInvalidTag);
  CHECK_EQ(read_tag_header("a=1&b=%20", 10)->at(1).value, " ");
}

TEST_CASE("entities do not grow") {
  std::string bomb =
      "<!DOCTYPE a [<!ENTITY a \"aaaa\"><!ENTITY b \"&a;&a;\">]><Delete><Object><Key>&b;</Key>"
      "</Object></Delete>";
  const auto read = read_deletion(bomb);
  if (read) CHECK_EQ(read->keys.at(0).key, "&b;");
}

TEST_CASE("what is written is escaped") {
  XmlWriter xml("Root", false);
  {
    const auto element = xml.in("Inner");
    xml.text("Key", "<a>&\"\x01é");
  }
  CHECK_EQ(
      std::move(xml).end(),
      "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<Root><Inner><Key>&lt;a&gt;&amp;&quot;&#x1;é"
      "</Key></Inner></Root>");
}

}  // namespace
}  // namespace dogfs::s3
