#pragma once
// The fields in which operations, queries and their answers stand, as the table of operations has
// them. Internal to the codec and the schema.

#include "core/namespace/api/commands.h"
#include "core/namespace/api/queries.h"
#include "core/proto/wire_writer.h"

namespace dogfs {
constexpr std::pair<Code, Code> choices(Code) { return {Code::kInvalid, Code::kUnsupported}; }
}  // namespace dogfs

namespace dogfs::proto {

// An error in place of an answer.
struct Refusal {
  Code code = Code::kInvalid;
  std::string message;
  uint32_t reason = 0;  // core/base/error_coding.h
  void describe(auto& fields) {
    fields(1, "code", code);
    fields(2, "message", message);
    fields(3, "reason", reason);
  }
};
template <>
inline constexpr WireField kFieldOf<Refusal>{1, "refused"};

template <class Value>
struct AnswerOrRefusal;
template <class... Kinds>
struct AnswerOrRefusal<std::variant<Kinds...>> {
  std::variant<Refusal, Kinds...> value;
  void describe(auto& fields) { fields.one_of("answer", value); }
};

#define OPERATION(type, name, field, ...) \
  template <>                             \
  inline constexpr WireField kFieldOf<metadata::type>{field, #name};
#define REPLY(type, name, field, ...) OPERATION(type, name, field)
#define QUERY(type, name, field, ...) OPERATION(type, name, field)
#define ANSWER(type, name, field) OPERATION(type, name, field)
#include "core/namespace/api/operations/table.def"

}  // namespace dogfs::proto
