// When a leader ends leases, sessions and claims, and what waiting for that costs.
#include <cstdint>
#include <variant>
#include <vector>

#include "core/namespace/store/tables.h"

#include "tests/nodes/metadata/leader/lone_leader.h"

#include "tests/doctest.h"

namespace dogfs::nodes::lone_leader {
namespace {

using namespace metadata;

// Each round begins at another moment between two turns of the loop.
Task<> name_uploads_early(Leader& leader) {
  co_await leader.add_chunk_server(11);
  const ClientId client =
      std::get<ClientRegistered>(*co_await leader.must(RegisterClient{})).client;
  const StartUpload start{.path = "/f"};
  FileHandle file = std::get<UploadStarted>(*co_await leader.must(start, client)).file;
  for (int round = 0; round < 10; ++round) {
    file.file = file.file.next();
    leader.expiry->heard({.operation = RenewLease{.file = file}});
    co_await leader.hear_for(NodeId(11), 600ms);
    co_await leader.must(start, client);
    co_await leader.hear_for(NodeId(11), 5200ms);
    CHECK(leader.group->state().tables().local().leases().uploads().contains(file));
  }
}

TEST_CASE("a lease lasts its whole time, even if its id was seen before it began") {
  play(name_uploads_early, 5300ms);
}

Task<> idle_session(Leader& leader) {
  const auto busy = std::get<ClientRegistered>(*co_await leader.must(RegisterClient{})).client;
  const auto idle = std::get<ClientRegistered>(*co_await leader.must(RegisterClient{})).client;
  for (int second = 0; second < 18; ++second) {
    co_await leader.must(MakeDirectory{.path = fmt::format("/{}", second)}, busy);
    co_await leader.env.sleep(1s);
  }
  CHECK_EQ(leader.group->state().sessions({}, 10).size(), 2);
  for (int second = 18; second < 24; ++second) {
    co_await leader.must(MakeDirectory{.path = fmt::format("/{}", second)}, busy);
    co_await leader.env.sleep(1s);
  }
  const auto left = leader.group->state().sessions({}, 10);
  REQUIRE_EQ(left.size(), 1);
  CHECK_EQ(left[0].client, busy);
  CHECK_NE(left[0].client, idle);
}

TEST_CASE("a session expires after silence, not while its client is heard") { play(idle_session); }

Task<> removed_open_files(Leader& leader) {
  const auto client = std::get<ClientRegistered>(*co_await leader.must(RegisterClient{})).client;
  co_await leader.must(EnableMounts{}, client);
  std::vector<FileHandle> files;
  for (const char* path : {"/claimed", "/closed"}) {
    const Response made = co_await leader.must(CreateEntry{.path = path}, client);
    files.push_back(std::get<InodeChanged>(*made).status.file);
    co_await leader.must(RemoveEntry{.path = path}, client);
  }
  const Response claimed = co_await leader.must(ClaimFile{{.file = files[0]}}, client);
  const RenewClaims renewal{{std::get<InodeChanged>(*claimed).claim}};
  const auto is_kept = [&](FileHandle file) {
    return leader.group->state().locate(file, {}).has_value();
  };
  for (int second = 0; second < 50; second += 10) {
    CHECK(is_kept(files[0]));
    if (second != 30) CHECK_EQ(is_kept(files[1]), second < 30);
    co_await leader.must(renewal, client);
    co_await leader.env.sleep(10s);
  }
  co_await leader.env.sleep(15s);
  CHECK(is_kept(files[0]));
  co_await leader.env.sleep(10s);
  CHECK_FALSE(is_kept(files[0]));
}

TEST_CASE("a removed file lingers for 30 seconds, and a claim lasts as long after its renewal") {
  play(removed_open_files);
}

Task<> lingering_ends(Leader& leader) {
  const ClientId client = co_await with_servers(leader, 1);
  co_await leader.must(EnableMounts{}, client);
  const auto block = co_await leader.begin_append(client, "/log");
  co_await leader.must(RemoveEntry{.path = "/log"}, client);
  const auto& lingering = leader.group->state().tables().local().posix().lingering();
  const SpacePressure& pressure = leader.group->space_pressure();
  REQUIRE(lingering.contains(block.file));
  CHECK_FALSE(pressure.is_compacting(leader.env.now()));
  while (lingering.contains(block.file)) co_await leader.hear_for(NodeId(11), 200ms);
  CHECK(pressure.is_compacting(leader.env.now() + 4s));
  CHECK_FALSE(pressure.is_compacting(leader.env.now() + 6s));
}

TEST_CASE("writers expect a compaction for some seconds after a file has stopped lingering") {
  play(lingering_ends);
}

Task<> many_wait(Leader& leader) {
  const ClientId client = co_await with_servers(leader, 1);
  co_await leader.must(EnableMounts{}, client);
  for (int i = 0; i < 40; ++i) {
    const auto own = std::get<ClientRegistered>(*co_await leader.must(RegisterClient{})).client;
    co_await leader.must(CreateEntry{.path = "/lingers"}, own);
    co_await leader.must(RemoveEntry{.path = "/lingers"}, own);
    const auto block = co_await leader.begin_append(own, fmt::format("/log-{}", i));
    if (i % 2 == 0) co_await leader.must(BeginSeal{block.file, block.block.block});
    leader.liveness->heard(NodeId(11));
  }
  co_await leader.hear_for(NodeId(11), 4s);
  const uint64_t before = leader.rows_visited();
  CHECK_GT(before, 40);
  co_await leader.hear_for(NodeId(11), 5s);
  CHECK_LT(leader.rows_visited() - before, 20);
}

TEST_CASE("sessions, removed files and append blocks cost no work while they wait") {
  play(many_wait);
}

}  // namespace
}  // namespace dogfs::nodes::lone_leader
