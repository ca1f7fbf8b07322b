#include "tools/schema/schema.h"

#include <cctype>
#include <source_location>

#include "core/base/check.h"
#include "core/proto/admin_messages.h"
#include "core/proto/group_news.h"
#include "core/proto/namespace_codec.h"
#include "core/proto/namespace_fields.h"
#include "core/proto/raft_codec.h"
#include "core/proto/snapshot_messages.h"

namespace dogfs::schema {
namespace {

// Derives a message name from a template's signature, which ends like "[T = dogfs::raft::Entry]".
std::string message_name(std::string_view signature) {
  std::string_view rest = signature.substr(signature.rfind(' ') + 1);
  for (const std::string_view scope : {"dogfs::", "metadata::", "proto::"})
    if (rest.starts_with(scope)) rest.remove_prefix(scope.size());
  std::string name(rest);
  std::erase_if(name, [](char c) { return std::isalnum(c) == 0; });
  name.front() = static_cast<char>(std::toupper(name.front()));
  return name;
}

// Takes the place of WireWriter in describe(), and notes the fields in place of their values.
struct FieldLister {
  using Name = std::string_view;

  // Adds a message, and the messages in it, to the schema.
  template <class T>
  std::string add_message(std::string name = {}) {
    const Name signature = std::source_location::current().function_name();
    if (name.empty()) name = message_name(signature);
    const auto [known, is_new] = signatures.emplace(name, signature);
    CHECK(known->second == signature, "two structs have the name {}", name);
    if (!is_new) return name;
    std::vector<Field>* const outer = std::exchange(fields, &schema[name]);
    T().describe(*this);
    fields = outer;
    return name;
  }

  template <class T>
  void operator()(int number, Name name, const T&, size_t = 0) {
    add<T>(number, name);
  }
  template <class T>
  void operator()(int number, Name name, const std::optional<T>&, size_t = 0) {
    constexpr bool kMarked = (proto::WireNumeric<T> && !std::is_same_v<T, placement::Policy>) ||
                             std::is_same_v<T, std::string>;
    add<T>(number, name, kMarked ? "optional" : "");
  }
  template <class T>
  void operator()(int number, Name name, const std::vector<T>&, size_t, size_t = 0) {
    add<T>(number, name, "repeated");
  }
  template <class T>
  void always(int number, Name name, const T&, size_t = 0) {
    add<T>(number, name, "optional");
  }
  void if_set(int number, Name name, const auto& value) { (*this)(number, name, value); }
  void fixed(int number, Name name, uint32_t) { put(number, name, "fixed32"); }
  void fixed(int number, Name name, uint64_t) { put(number, name, "fixed64"); }
  void fixed(int number, Name name, auto&, size_t) { put(number, name, "fixed64", "repeated"); }
  void any_value(int number, Name name, auto) { put(number, name, "uint32"); }
  void constant(int number, Name name, uint32_t) { put(number, name, "uint32"); }
  void clipped(int number, Name name, auto&, size_t) { put(number, name, "bytes"); }
  void utf8(int number, Name name, auto&) { put(number, name, "string"); }
  void ranges(int offsets, Name offsets_name, int lengths, Name lengths_name, auto&, size_t) {
    put(offsets, offsets_name, "uint64", "repeated");
    put(lengths, lengths_name, "uint64", "repeated");
  }
  template <class... Kinds>
  void one_of(Name, const std::variant<Kinds...>&) {
    (add<Kinds>(proto::kFieldOf<Kinds>.number, proto::kFieldOf<Kinds>.name, "oneof"), ...);
  }

  template <class T>
  void add(int number, Name name, Name label = "") {
    if constexpr (proto::WireNumeric<T>)
      put(number, name, proto::WireNumber<T>::kName, label);
    else if constexpr (std::is_same_v<T, std::string> || std::is_same_v<T, Sha256Digest> ||
                       std::is_same_v<T, Buffer>)
      put(number, name, "bytes", label);
    else if constexpr (!std::is_same_v<T, std::monostate>)
      put(number, name, add_message<T>(), label);
  }
  void put(int number, Name name, Name type, Name label = "") {
    fields->push_back({number, std::string(name), std::string(type), std::string(label)});
  }

  Schema schema;
  std::map<std::string, Name> signatures;
  std::vector<Field>* fields = nullptr;  // the field list of the message being visited
};

}  // namespace

Schema described_messages() {
  FieldLister lister;
  lister.add_message<metadata::Command>();
  lister.add_message<proto::AnswerOrRefusal<metadata::Reply::Variant>>("CommandReply");
  lister.add_message<metadata::Question>("Query");
  lister.add_message<proto::AnswerOrRefusal<metadata::Answer::Variant>>("QueryReply");
  lister.add_message<proto::ExportQuestion>("ExportRequest");
  lister.add_message<proto::ExportPart>("ExportReply");
  lister.add_message<metadata::RewriteTask>();
  lister.add_message<proto::RaftMessages>();
#define CALL_MESSAGE(Name) lister.add_message<proto::Name>();
#include "core/proto/messages.def"
  return std::move(lister.schema);
}

std::string proto_text(const Schema& schema) {
  std::string text = "syntax = \"proto3\";\npackage dogfs.described;\n";
  for (const auto& [message, fields] : schema) {
    text += fmt::format("\nmessage {} {{\n", message);
    std::string alternatives;
    for (const auto& [number, name, type, label] : fields) {
      const std::string line = fmt::format("{} {} = {};\n", type, name, number);
      if (label == "oneof")
        alternatives += "    " + line;
      else
        text += "  " + (label.empty() ? line : label + " " + line);
    }
    if (!alternatives.empty()) text += "  oneof alternative {\n" + alternatives + "  }\n";
    text += "}\n";
  }
  return text;
}

}  // namespace dogfs::schema
