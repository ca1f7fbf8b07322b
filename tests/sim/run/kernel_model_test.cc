// Tests that the simulated kernel behaves like Linux. tests/mount/kernel_model.py makes the same
// calls on a real mount.
#include <algorithm>
#include <cstring>
#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include <fmt/ranges.h>

#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/run/workloads/mounts/kernel.h"
#include "sim/run/workloads/objects/object_calls.h"

#include "tests/doctest.h"

namespace dogfs::sim::posix {
namespace {

class ScriptedMount {
 public:
  using Words = std::vector<std::string>;

  ScriptedMount(OperatorClients clients, KernelTraits traits)
      : kernel(clients.env, clients.client, {.path = "/calls", .trash = false}, traits),
        env_(clients.env) {}

  static Words split(const std::string& text, char between) {
    Words words;
    std::istringstream stream(text);
    for (std::string word; std::getline(stream, word, between);) words.push_back(word);
    return words;
  }

  SystemCall<std::string> call(std::string name, Words words) {
    const Node top = kernel.root();
    if (name == "wait") {
      co_await env_.sleep(1200ms);
    } else if (name == "fetched") {
      const uint64_t bytes = kernel.file_system().counts().read_bytes;
      co_return std::exchange(fetched_, bytes) == bytes ? "no" : "yes";
    } else if (name == "list") {
      CO_TRY(listed, co_await kernel.list(top));
      for (const auto& [entry, stat] : listed) words.push_back(entry);
      co_return fmt::format("{}", fmt::join(words, ","));
    } else if (name == "open") {
      const auto has = [&words](char flag) { return words[2].contains(flag); };
      const mount::OpenMode mode{has('r'), has('w'), has('a'), has('x'), has('t')};
      CO_TRY(file, co_await kernel.open(top, words[1], {1, mode, has('c')}));
      files_[words[0]] = file;
    } else if (name == "mkdir") {
      CO_TRY_VOID(co_await kernel.make_directory(top, words[0], 1));
    } else if (name == "stat" || name == "open-path" || name == "chmod") {
      CO_TRY(node, co_await kernel.look_up(top, words.back(), 1));
      if (name == "open-path") files_[words[0]] = {node, {}};
      if (name == "chmod")
        CO_TRY_VOID(co_await kernel.set_stat(node, {.mode = std::stoul(words[0], nullptr, 8)}));
    } else if (name == "open-as-other") {
      kernel.set_user(2, SimulatedAccounts::kUserId);
      CO_TRY(file,
             co_await kernel.open(top, words[0],
                                  {.process = 2, .mode = {.reads = true}, .checks_mode = true}));
      CO_TRY_VOID(co_await kernel.close(file));
    } else if (name == "link") {
      CO_TRY(node, co_await kernel.look_up(top, words[0]));
      CO_TRY_VOID(co_await kernel.link(node, top, words[1]));
    } else if (name == "rename") {
      CO_TRY_VOID(co_await kernel.rename_path(top, words[0], words[1], 1));
    } else if (name == "unlink" || name == "rmdir") {
      CO_TRY_VOID(co_await kernel.remove(top, words[0], name == "rmdir"));
    } else if (name == "set-append") {
      files_.at(words[0]).appends = true;
    } else {
      co_return co_await call_on_file(name, files_.at(words[0]), words);
    }
    co_return "";
  }

  Kernel kernel;

 private:
  static std::string expand(const std::string& runs) {
    std::string bytes;
    for (const std::string& run : split(runs, ','))
      bytes.append(std::stoul(run.substr(2)), run[0] == '0' ? '\0' : run[0]);
    return bytes;
  }

  static std::string abridge(const std::string& bytes) {
    Words runs;
    for (size_t at = 0, end = 0; at < bytes.size(); at = end) {
      end = std::min(bytes.find_first_not_of(bytes[at], at), bytes.size());
      runs.push_back(fmt::format("{}*{}", bytes[at] == '\0' ? '0' : bytes[at], end - at));
    }
    return fmt::format("{}", fmt::join(runs, ","));
  }

  SystemCall<std::string> call_on_file(std::string name, Descriptor file, Words words) {
    const uint64_t offset = words.size() > 1 ? std::stoull(words[1]) : 0;
    if (name == "read" || name == "sendfile") {
      const auto read = name == "read" ? &Kernel::read : &Kernel::send_file;
      CO_TRY(bytes, co_await (kernel.*read)(file, offset, std::stoull(words[2])));
      co_return abridge(bytes);
    }
    if (name == "seek-data" || name == "seek-hole") {
      CO_TRY(found, co_await kernel.seek(file, offset, name == "seek-data"));
      co_return std::to_string(found);
    }
    if (name == "close" && file.opened.handle == 0) co_return "";
    if (name == "size" || name == "mtime") {
      CO_TRY(stat, co_await kernel.stat(file.node));
      if (name == "size") co_return std::to_string(stat.length);
      co_return std::exchange(modified_, stat.modified) == stat.modified ? "same" : "changed";
    }
    CO_TRY_VOID(co_await change(name, file, offset, words.size() > 2 ? expand(words[2]) : ""));
    if (name == "crash") co_await kernel.restart_worker();
    co_return "";
  }

  SystemCall<> change(const std::string& name, const Descriptor& file, uint64_t offset,
                      std::string bytes) {
    if (name == "write" || name == "crash")
      return kernel.write(file, offset, Buffer::take(std::move(bytes)));
    if (name == "writev")
      return kernel.write(file, offset, Buffer::take(std::move(bytes)), {.buffer_bytes = 1});
    if (name == "submit")
      return kernel.write(file, offset, Buffer::take(std::move(bytes)),
                          {.is_direct_and_synchronous = true});
    if (name == "close-reading") return kernel.close(file, 500ms);
    if (name == "flock-exclusive")
      return kernel.lock(file, {.whole = true, .type = metadata::LockType::kExclusive}, 0s);
    if (name == "map") return kernel.write_mapped(file, offset, std::move(bytes));
    if (name == "truncate")
      return kernel.set_stat(file.node, {.length = offset}, file.opened.handle);
    if (name == "flock")
      return kernel.lock(file, {.whole = true, .type = metadata::LockType::kShared}, 0s);
    if (name == "fsync") return kernel.sync(file);
    if (name == "close-duplicate") return kernel.flush(file);
    CHECK_EQ(name, "close");
    return kernel.close(file);
  }

  Env& env_;
  std::map<std::string, Descriptor> files_;
  uint64_t fetched_ = 0;
  WallTime modified_;
};

Task<> play_kernel_calls(ScriptedMount& a, ScriptedMount& b) {
  std::ifstream script("tests/mount/kernel_calls.txt");
  CHECK(script.is_open());
  int number = 1;
  for (std::string line; std::getline(script, line); ++number) {
    if (line.empty() || line.starts_with('#')) continue;
    const std::string call = line.substr(0, line.find(" = "));
    const auto words = ScriptedMount::split(call, ' ');
    const auto done =
        co_await (words[0] == "a" ? a : b).call(words[1], {words.begin() + 2, words.end()});
    const std::string result = done ? *done : ::strerrorname_np(done.error());
    CAPTURE(number);
    CHECK_EQ(result.empty() ? call : fmt::format("{} = {}", call, result), line);
  }
}

Task<> serve_second_scripted(ScriptedMount& a, ScriptedMount& b) {
  CHECK(co_await b.kernel.serve([&] { return play_kernel_calls(a, b); }));
}

Task<> serve_scripted(OperatorClients clients, KernelTraits traits) {
  CHECK(co_await change_object(clients.client, metadata::CreateBucket{"calls", {}}));
  ScriptedMount a(clients, traits);
  ScriptedMount b(clients, traits);
  CHECK(co_await a.kernel.serve([&] { return serve_second_scripted(a, b); }));
}

TEST_CASE("the model of the kernel gives the results that Linux gives") {
  KernelTraits traits;
  SUBCASE("on a recent kernel") {}
  SUBCASE("before Linux 6.6") { traits.maps_direct_files = false; }
  SUBCASE("mounted from a container") { traits.hides_threads = true; }
  SUBCASE("without the right to trace callers") { traits.hides_calls = true; }
  const RunOptions options;
  DrillFixture fixture(1, {}, options);
  fixture.cluster().start();
  fixture.world().run_for(5s);
  REQUIRE(fixture.perform(
      "mounts", [&](OperatorClients clients) { return serve_scripted(clients, traits); }));
}

}  // namespace
}  // namespace dogfs::sim::posix
