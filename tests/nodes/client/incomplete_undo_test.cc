// Tests a restore whose snapshot for the undo cannot get the last records of an appended file.
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/client/memory_stream.h"
#include "nodes/client/procedures/snapshots/snapshot_restore.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "nodes/transport/appender.h"
#include "sim/mutants/mutation.h"
#include "sim/run/runner/drills/drill_fixture.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

// The snapshot "empty" lacks /tree/log, whose only record lies on stopped chunk servers.
class UnsealableLog {
 public:
  UnsealableLog() {
    REQUIRE(stage_.start(5s));
    run(append_after_snapshot);
    for (Host* server : stage_.cluster().chunk()) server->crash();
  }

  void start_chunk_servers() {
    for (const Host* server : stage_.cluster().chunk()) stage_.cluster().boot(server->name());
    stage_.world().run_for(5s);
  }

  Result<procedures::RestoreSummary> restore_snapshot(const std::string& name) {
    Result<procedures::RestoreSummary> outcome;
    run([&](OperatorClients clients) { return restore_named(clients, name, &outcome); });
    return outcome;
  }

  std::vector<metadata::TreeSnapshot> snapshots() {
    std::vector<metadata::TreeSnapshot> all;
    run([&](OperatorClients clients) { return list_into(clients, &all); });
    return all;
  }

  std::string log() {
    nodes::MemorySink sink;
    run([&](OperatorClients clients) { return read_log(clients, &sink); });
    return sink.bytes;
  }

  void run(std::function<Task<Result<void>>(OperatorClients)> work) {
    const bool done = stage_.require_success(Oracle::kTreeSnapshot, "works", std::move(work));
    REQUIRE_MESSAGE(done, describe(stage_.violations().kept().front()));
  }

  static Task<Result<void>> take(OperatorClients clients, std::string name) {
    CO_TRY_VOID(co_await nodes::create_tree_snapshot(clients.client, {"/tree", std::move(name)}));
    co_return Result<void>();
  }

  std::string notes;

 private:
  static ClusterShape shape() {
    ClusterShape shape;
    shape.chunk = 3;
    shape.policy = "rs-2-1";
    return shape;
  }

  static Task<Result<void>> append_after_snapshot(OperatorClients clients) {
    CO_TRY_VOID(co_await clients.client.make_directory("/tree", false, {}));
    CO_TRY_VOID(co_await take(clients, "empty"));
    CO_TRY(file, co_await clients.client.open_append("/tree/log", {}));
    CO_TRY_VOID(co_await file->append(Buffer::copy("record")));
    co_return Result<void>();
  }

  Task<Result<void>> restore_named(OperatorClients clients, std::string name,
                                   Result<procedures::RestoreSummary>* outcome) {
    CO_TRY(snapshot, co_await nodes::find_tree_snapshot(clients.client, "/tree", name));
    procedures::RestoreOptions options{.removes = true};
    options.report.note = [this](const std::string& text) { notes += text + '\n'; };
    *outcome =
        co_await procedures::restore_tree_snapshot(clients.client, snapshot, "/tree", options);
    co_return Result<void>();
  }

  static Task<Result<void>> list_into(OperatorClients clients,
                                      std::vector<metadata::TreeSnapshot>* all) {
    CO_TRY(listed, co_await nodes::list_tree_snapshots(clients.client));
    *all = std::move(listed);
    co_return Result<void>();
  }

  static Task<Result<void>> read_log(OperatorClients clients, nodes::MemorySink* sink) {
    CO_TRY_VOID(co_await clients.client.get("/tree/log", *sink, {}));
    co_return Result<void>();
  }

  const RunOptions options_{};
  DrillFixture stage_{1, shape(), options_};
};

TEST_CASE_FIXTURE(UnsealableLog, "a restore changes nothing until its undo has all records") {
  const auto refused = restore_snapshot("empty");
  REQUIRE_FALSE(refused.has_value());
  CHECK(refused.error().is(Code::kUnavailable));
  CHECK_MESSAGE(refused.error().message.contains("--no-snapshot"), refused.error().message);
  CHECK_EQ(snapshots().size(), 1);

  start_chunk_servers();
  CHECK_EQ(log(), "record");
  REQUIRE(restore_snapshot("empty").has_value());
  REQUIRE(restore_snapshot(snapshots().back().name).has_value());
  CHECK_EQ(log(), "record");
  CHECK_EQ(notes, "");
}

TEST_CASE_FIXTURE(UnsealableLog, "a restore says that its snapshot lacks records") {
  run([](OperatorClients clients) { return take(clients, "incomplete"); });
  start_chunk_servers();
  REQUIRE(restore_snapshot("incomplete").has_value());
  CHECK_MESSAGE(notes.contains("lacks the last appended records of 1 file"), notes);
}

#ifdef DOGFS_MUTANTS
TEST_CASE_FIXTURE(UnsealableLog, "a restore beside an unsealable log finds its mutant") {
  mutation::plant("M9218");
  CHECK(restore_snapshot("empty").has_value());
  mutation::plant("");
}
#endif

}  // namespace
}  // namespace dogfs::sim
