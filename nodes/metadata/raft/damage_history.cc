#include "nodes/metadata/raft/damage_history.h"

#include <algorithm>
#include <charconv>
#include <string_view>

#include "nodes/metadata/raft/small_file.h"

namespace dogfs::nodes {
namespace {

constexpr const char* kDamageHistoryFile = "damage";  // one line: the count, a space, the reason
constexpr size_t kDamageReasonBytesMax = 400;

// The file has no checksum, and its text reaches terminals.
std::string printable_reason(std::string_view text) {
  std::string reason(text.substr(0, std::min(text.find_first_of("\r\n"), kDamageReasonBytesMax)));
  std::ranges::replace_if(reason, [](char c) { return c < ' ' || c > '~'; }, '?');
  return reason;
}

}  // namespace

Task<proto::DamageReport> read_damage_history(Env& env) {
  proto::DamageReport history;
  const auto text = co_await read_small_file(env, kDamageHistoryFile);
  if (!text) co_return history;
  std::from_chars(text->data(), text->data() + text->size(), history.found);
  if (history.found > 0) history.reason = printable_reason(text->substr(text->find(' ') + 1));
  co_return history;
}

Task<> record_damage(Env& env, proto::DamageReport& history, std::string reason) {
  ++history.found;
  history.reason = printable_reason(reason);
  const auto saved = co_await replace_small_file(
      env, kDamageHistoryFile, fmt::format("{} {}\n", history.found, history.reason));
  if (!saved) env.log().warning("the damage could not be recorded: {}", saved.error());
}

}  // namespace dogfs::nodes
