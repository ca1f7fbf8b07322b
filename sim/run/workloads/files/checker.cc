#include "sim/run/workloads/files/checker.h"

#include <utility>
#include <vector>

#include "core/env/env.h"
#include "sim/run/workloads/files/operation_source.h"
#include "sim/run/workloads/files/user.h"

namespace dogfs::sim {
namespace {

constexpr Duration kCheckerPause = 200ms;
// The maximum number of attempts for a read in the healed cluster.
constexpr int kTriesMax = 5;

Result<Content> read_by(const Operation& get) {
  if (get.outcome == Outcome::kDone) return get.read;
  return fail(get.code.value_or(Code::kUnknown),
              "the healed cluster failed every attempt to read it");
}

}  // namespace

Checker::Checker(User& user) : user_(user), env_(user.env()) {}

const Operation& Checker::told(size_t number) const { return user_.record().history.at(number); }

Task<> Checker::make_directories() {
  for (uint32_t i = 0; i < kTopDirectories; ++i) {
    Operation make;
    make.client = kNumber;
    make.act = Act::kMakeDirectory;
    make.path = top_directory(i) + "/s0";
    make.parents = true;
    co_await insist(std::move(make), {});
  }
}

Task<> Checker::probe() {
  Operation operation;
  operation.client = kNumber;
  operation.act = ++probes_ % 2 == 0 ? Act::kStat : Act::kMakeDirectory;
  operation.path = top_directory(0) + "/probe";
  co_await user_.perform(std::move(operation), {});
}

Task<> Checker::insist(Operation operation, Buffer bytes) {
  for (bool doubtful = false;;) {
    const size_t number = co_await user_.perform(operation, bytes);
    const Operation& last = told(number);
    if (is_done(last, doubtful)) co_return;
    doubtful = doubtful || last.outcome == Outcome::kUnknown;
    co_await env_.sleep(kCheckerPause);
  }
}

Task<> Checker::try_everything() {
  const uint64_t number = env_.random().next();
  const Buffer bytes = make_bytes(5000, number);
  const std::string file = "/d0/checker", renamed = "/d1/checker", directory = "/d0/checked",
                    copied = "/d0/copied";
  const auto ask = [](Act act, std::string path) {
    Operation operation;
    operation.client = kNumber;
    operation.act = act;
    operation.path = std::move(path);
    return operation;
  };
  Operation put = ask(Act::kPut, file);
  put.content = content_of(bytes.text());
  put.number = number;
  Operation put_again = put;
  put_again.path = renamed;
  Operation rename = ask(Act::kRename, file);
  rename.to = renamed;
  Operation copy = ask(Act::kCopy, file);
  copy.to = copied;
  Operation truncate = ask(Act::kTruncate, copied);
  truncate.cut_to = 70;
  Operation concatenate = ask(Act::kConcatenate, renamed);
  concatenate.sources = {copied};
  // Removes any quota that the workload has left.
  co_await insist(ask(Act::kSetQuota, top_directory(kQuotaDirectory)), {});
  co_await insist(put, bytes);
  co_await insist(copy, {});
  co_await insist(ask(Act::kStat, file), {});
  co_await insist(ask(Act::kGet, file), {});
  co_await insist(rename, {});
  co_await insist(truncate, {});
  co_await insist(concatenate, {});
  co_await insist(ask(Act::kGet, renamed), {});
  co_await insist(ask(Act::kList, "/d1"), {});
  co_await insist(ask(Act::kMakeDirectory, directory), {});
  co_await try_quota(directory);
  Operation attributes = ask(Act::kSetAttributes, renamed);
  attributes.change.mode = 0640;
  co_await insist(attributes, {});
  co_await user_.replace(put_again, bytes);
  co_await insist(ask(Act::kGet, renamed), {});
  Operation remove = ask(Act::kRemove, directory);
  remove.recursive = true;
  co_await insist(remove, {});
}

// Checks that a quota blocks new entries in a directory until the quota is lifted.
Task<> Checker::try_quota(std::string directory) {
  Operation quota;
  quota.client = kNumber;
  quota.act = Act::kSetQuota;
  quota.path = directory;
  Operation make = quota;
  make.act = Act::kMakeDirectory;
  quota.quota.entries = 0;
  co_await insist(quota, {});
  make.path = directory + "/refused";
  co_await user_.perform(make, {});  // must be refused, which the oracles check
  quota.quota = {};
  co_await insist(quota, {});
  make.path = directory + "/made";
  co_await insist(make, {});
  make.path = std::move(directory);
  make.act = Act::kUse;
  co_await insist(make, {});
}

// Retries the request until it is answered, since a refusal may be temporary.
Task<size_t> Checker::ask(Act act, std::string path) {
  Operation operation;
  operation.client = kNumber;
  operation.act = act;
  operation.path = std::move(path);
  for (int tries = 1;; ++tries) {
    const size_t number = co_await user_.perform(operation, {});
    const Operation& last = told(number);
    const bool passing = last.outcome != Outcome::kDone && last.code != Code::kNotFound;
    if (!passing || tries == kTriesMax) co_return number;
    co_await env_.sleep(kCheckerPause);
  }
}

Task<> Checker::read_everything(FinalReads& reads) {
  for (const auto& [path, content] : acknowledged_files(user_.record().history)) {
    const size_t number = co_await ask(Act::kGet, path);
    reads.insert_or_assign(path, read_by(told(number)));
  }
}

// Entries under a refused listing are missing from `tree`, so the oracle reports them.
Task<> Checker::walk_everything(std::set<std::string> left_out, FinalTree& tree) {
  std::vector<std::string> directories{""};
  while (!directories.empty()) {
    const std::string directory = std::move(directories.back());
    directories.pop_back();
    if (left_out.contains(directory)) continue;
    const std::string path = directory.empty() ? "/" : directory;
    const size_t listed = co_await ask(Act::kList, path);
    const std::vector<std::string> names = told(listed).names;
    for (const std::string& name : names) {
      const std::string child = directory + "/" + name;
      co_await visit(child, tree);
      const auto found = tree.find(child);
      if (found != tree.end() && found->second.is_directory) directories.push_back(child);
    }
  }
}

Task<> Checker::visit(std::string path, FinalTree& tree) {
  const Operation found = told(co_await ask(Act::kStat, path));
  if (found.outcome != Outcome::kDone) co_return;
  FoundEntry entry{.is_directory = found.is_directory, .length = found.length, .content = {}};
  if (!entry.is_directory) {
    const size_t number = co_await ask(Act::kGet, path);
    entry.content = read_by(told(number));
  }
  tree.insert_or_assign(std::move(path), std::move(entry));
}

}  // namespace dogfs::sim
