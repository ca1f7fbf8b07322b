#include "nodes/metadata/raft/start_history.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "core/env/shortage.h"
#include "nodes/metadata/raft/small_file.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kEarlierLivesMax = 64;
constexpr int kBookReadsMax = 10;
constexpr Duration kReadBookAgain = std::chrono::milliseconds(100);
constexpr std::array<std::string_view, 5> kOwnWords{"unknown", "blank", "begun", "told", "copy"};

std::string_view take_word(std::string_view& line) {
  const std::string_view word = line.substr(0, line.find(' '));
  line.remove_prefix(std::min(word.size() + 1, line.size()));
  return word;
}

template <class T>
T take_number(std::string_view& line, int base) {
  const std::string_view word = take_word(line);
  T number = 0;
  const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), number, base);
  return error == std::errc() && end == word.data() + word.size() ? number : T{0};
}

}  // namespace

Task<Result<void>> StartHistory::read() {
  auto read = co_await read_small_file(env_, kStartsFile);
  // Retry failed reads: without this file the other members take the directory for a restored copy.
  for (int i = 1; i < kBookReadsMax && !read && read.error().is(Code::kIo); ++i) {
    co_await env_.sleep(kReadBookAgain);
    read = co_await read_small_file(env_, kStartsFile);
  }
  if (!read && is_shortage(read.error())) co_return fail(read.error());
  if (!read) co_return Result<void>();
  std::string_view text = *read;
  while (!text.empty()) {
    const size_t end = std::min(text.find('\n'), text.size());
    read_line(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  co_return Result<void>();
}

// Parses a line such as "own told 00000000000000a1 7 5f3c8a0000000000" (state, store id, start
// number, start ids), or "2 00000000000000a2 9 ..." for the member with node id 2.
void StartHistory::read_line(std::string_view line) {
  if (line.starts_with("own ")) {
    take_word(line);
    const auto word = std::ranges::find(kOwnWords, take_word(line));
    if (word == kOwnWords.end()) return;
    own_ = static_cast<Own>(word - kOwnWords.begin());
    store_ = StoreId(take_number<uint64_t>(line, 16));
    start_.number = take_number<uint64_t>(line, 10);
    start_.life = take_number<uint64_t>(line, 16);
    while (!line.empty()) earlier_.push_back(take_number<uint64_t>(line, 16));
    return;
  }
  const NodeId node(take_number<uint32_t>(line, 10));
  const StoreId store(take_number<uint64_t>(line, 16));
  Start start;
  start.number = take_number<uint64_t>(line, 10);
  start.life = take_number<uint64_t>(line, 16);
  if (node && store && start.number > 0) others_[{node, store}] = start;
}

std::string StartHistory::text() const {
  std::string text =
      fmt::format("own {} {:016x} {} {:016x}", kOwnWords.at(static_cast<size_t>(own_)),
                  store_.value, start_.number, start_.life);
  for (const uint64_t life : earlier_) text += fmt::format(" {:016x}", life);
  text += '\n';
  for (const auto& [member, start] : others_)
    text += fmt::format("{} {:016x} {} {:016x}\n", member.node, member.store.value, start.number,
                        start.life);
  return text;
}

Task<Result<void>> StartHistory::save() {
  while (saving_) co_await saved_.wait();
  struct ExitGuard {
    StartHistory& book;
    ~ExitGuard() {
      book.saving_ = false;
      book.saved_.notify();
    }
  } leave{*this};
  saving_ = true;
  co_return co_await replace_small_file(env_, kStartsFile, text());
}

Task<Result<void>> StartHistory::note(Own own) {
  if (own_ == own) co_return Result<void>();
  const Own before = std::exchange(own_, own);
  auto saved = co_await save();
  if (!saved) own_ = before;
  co_return saved;
}

Task<Result<void>> StartHistory::begin(StoreId store) {
  const bool known = store == store_ && own_ != Own::kUnknown && own_ != Own::kBlank;
  if (known && own_ == Own::kCopy) co_return Result<void>();
  const auto before = std::tuple(own_, store_, start_, earlier_);
  const bool unheard = known && own_ == Own::kBegun;
  if (unheard)
    earlier_.push_back(start_.life);
  else
    earlier_.clear();
  if (earlier_.size() > kEarlierLivesMax) earlier_.erase(earlier_.begin());
  const uint64_t last = known ? start_.number : 0;
  start_ = {unheard ? last : last + 1, env_.random().next()};
  store_ = store;
  own_ = Own::kBegun;
  auto saved = co_await save();
  if (!saved) std::tie(own_, store_, start_, earlier_) = before;
  co_return saved;
}

Task<Result<bool>> StartHistory::hear(raft::Member member, Start start,
                                      std::vector<uint64_t> earlier_lives) {
  if (start.number == 0) co_return true;  // the member's disk was too full to count a start
  const auto found = others_.find(member);
  if (found != others_.end()) {
    const Start known = found->second;
    if (known == start) co_return true;
    const bool follows = known.number == start.number &&
                         std::ranges::find(earlier_lives, known.life) != earlier_lives.end();
    if (known.number >= start.number && !follows) co_return false;
  }
  // Keep one store for each node: its earlier directory was lost.
  std::erase_if(others_, [&](const auto& other) { return other.first.node == member.node; });
  others_[member] = start;
  CO_TRY_VOID(co_await save());
  co_return true;
}

}  // namespace dogfs::nodes
