// Promise P8 on forged records: who is excused by which fault, and how long an operation may take.
#include "sim/check/promise/promise.h"

#include <functional>

#include "sim/check/promise/promised_operations.h"

#include "tests/sim/check/sole_report.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

// Three metadata servers, six chunk servers with rs-4-2, two clients and a gateway.
struct ForgedWorld {
  static constexpr uint32_t kChunk = 4, kClient = 10, kOtherClient = 11, kGateway = 12;

  ForgedWorld() {
    using Role = UsabilityRecord::Role;
    for (int i = 1; i <= 3; ++i) record.add({fmt::format("meta-{}", i), Role::kMetadata, 10s});
    for (int i = 1; i <= 6; ++i) record.add({fmt::format("chunk-{}", i), Role::kChunk, 10s});
    for (int i = 1; i <= 2; ++i) record.add({fmt::format("client-{}", i), Role::kClient, 10s});
    record.add({"gateway", Role::kGateway, 10s});
    sound.machines.resize(record.machines().size());
    record.note(Instant(0s), sound);
  }

  // From 20 s to 60 s the world is changed.
  void suffer(const std::function<void(Conditions&)>& change) {
    Conditions changed = sound;
    change(changed);
    record.note(Instant(20s), sound);
    record.note(Instant(20s + 1ms), changed);
    record.note(Instant(60s), changed);
    record.note(Instant(60s + 1ms), sound);
    record.note(Instant(100s), sound);
  }
  void hinder(const std::vector<uint32_t>& machines, Hindrance how = Hindrance::kDown) {
    suffer([&](Conditions& world) {
      for (const uint32_t machine : machines) world.machines[machine].add(how);
    });
  }
  Promise promise(Needs needs, Duration began = 30s, uint32_t caller = kClient) const {
    return PromiseRule(record).promise(caller, needs, Instant(began), Instant(began + 1s));
  }
  bool promises(std::string_view kind, Duration began = 30s) const {
    return promise(needs_of(kind), began).holds();
  }

  UsabilityRecord record;
  Conditions sound{.machines = {},
                   .cut = {},
                   .voters = {{1, 2, 3}},
                   .write_servers = 5,
                   .stand_in_servers = 4,
                   .spare_servers = 1};
};

TEST_CASE_FIXTURE(ForgedWorld,
                  "a minority of metadata servers and one chunk server excuse nobody") {
  hinder({1, kChunk});
  for (const char* kind : {"stat", "put", "get", "append", "s3_put"}) CHECK(promises(kind));
  CHECK_FALSE(promise(kEveryMetadataServer).holds());
}

TEST_CASE_FIXTURE(ForgedWorld, "a lost majority excuses only the operations near it") {
  hinder({1, 2});
  CHECK(promises("stat", 18s));
  CHECK_FALSE(promises("stat", 19500ms));
  CHECK_FALSE(promises("stat", 60500ms));
  CHECK(promises("stat", 62s));
}

TEST_CASE_FIXTURE(ForgedWorld, "a chunk server of another device class takes no write") {
  sound.of_other_class = {kChunk};
  SUBCASE("four of the class are left") {
    hinder({kChunk, kChunk + 1});
    CHECK(promises("put"));
  }
  SUBCASE("three of the class are left") {
    hinder({kChunk + 1, kChunk + 2});
    CHECK_FALSE(promises("put"));
    CHECK(promises("stat"));
  }
}

TEST_CASE_FIXTURE(ForgedWorld, "lost chunk servers excuse only the operations that need them") {
  SUBCASE("two leave stand-ins, and some blocks") {
    hinder({kChunk, kChunk + 1});
    CHECK(promises("put"));
    CHECK(promise(needs_of("get")).depends_on_blocks);
    CHECK_EQ(promise(needs_of("get")).lost_servers, std::vector{kChunk, kChunk + 1});
  }
  SUBCASE("full servers have no stand-ins, and can be read") {
    hinder({kChunk, kChunk + 1}, Hindrance::kNoRoom);
    CHECK_FALSE(promises("put"));
    CHECK(promises("get"));
  }
  SUBCASE("three stop the writers") {
    hinder({kChunk, kChunk + 1, kChunk + 2});
    CHECK_FALSE(promises("put"));
  }
  CHECK(promises("mkdir"));
}

TEST_CASE_FIXTURE(ForgedWorld, "a move of the chunk servers excuses writes for T, and no read") {
  hinder({kChunk, kChunk + 1, kChunk + 2}, Hindrance::kMoved);
  CHECK(promises("get", 62s));
  CHECK_FALSE(promises("put", 67s));
  CHECK(promises("put", 69s));
}

TEST_CASE_FIXTURE(ForgedWorld, "a cut excuses only the client that it cuts off") {
  SUBCASE("from all metadata servers") {
    suffer([](Conditions& world) { world.cut = {{1, kClient}, {2, kClient}, {3, kClient}}; });
    CHECK_FALSE(promises("stat"));
    CHECK(promises("s3_get"));
  }
  SUBCASE("from all but a relay") {
    suffer([](Conditions& world) { world.cut = {{1, kClient}, {2, kClient}}; });
    CHECK(promises("stat"));
  }
  SUBCASE("from its gateway") {
    suffer([](Conditions& world) { world.cut = {{kClient, kGateway}}; });
    CHECK_FALSE(promises("s3_get"));
    CHECK(promises("get"));
  }
  CHECK(promise(kThroughGateway, 30s, kOtherClient).holds());
}

TEST_CASE_FIXTURE(ForgedWorld, "voters that do not reach each other are no majority") {
  suffer([](Conditions& world) {
    world.machines[3].add(Hindrance::kDisk);
    world.cut = {{1, 2}};
  });
  CHECK_FALSE(promises("stat"));
}

TEST_CASE_FIXTURE(ForgedWorld, "a client with a short time limit may fail for T in a failover") {
  record.set_patience(kClient, 1s);
  hinder({1});
  CHECK_FALSE(promise({}, 10s).needs_repeats);
  CHECK(promise({}).needs_repeats);
  CHECK_FALSE(promise({}, 30s, kOtherClient).needs_repeats);

  std::vector<Sample> puts;
  for (Instant began(30s); puts.size() < 9; began += 2s)
    puts.push_back({"client-1", "put", began, began + 1s, Sample::End::kRefused});
  Violations violations;
  SUBCASE("a success ends the streak") {
    puts[4].end = Sample::End::kDone;
    puts.push_back({"client-1", "put", Instant(50s), Instant(51s), Sample::End::kRefused});
    check_promised_operations(record, puts, {}, violations);
    CHECK(violations.empty());
  }
  SUBCASE("a success with other needs does not") {
    puts.push_back({"client-1", "stat", Instant(39s), Instant(39s + 1ms)});
    check_promised_operations(record, puts, {}, violations);
    check_sole_report(violations, Oracle::kLiveness, "from 30000 ms on failed, for 9000 ms");
  }
}

TEST_CASE_FIXTURE(ForgedWorld, "slow syncs may cut a transaction short only for a hasty client") {
  record.set_patience(kClient, 1s);
  suffer([](Conditions& world) {
    world.has_several_groups = true;
    world.sync = 20ms;
  });
  CHECK(promise({}).needs_repeats);
  CHECK_FALSE(promise({}, 10s).needs_repeats);
  CHECK_FALSE(promise({}, 30s, kOtherClient).needs_repeats);
}

TEST_CASE_FIXTURE(ForgedWorld, "a promised operation ends within T and the time of its bytes") {
  sound.round_trip = 100ms;
  record.note(Instant(1ms), sound);
  hinder({1, 2});
  record.note_busy_link(kClient, Instant(72s), 2s);
  Violations violations;
  const auto judge = [&](Duration began, Duration took) {
    const Sample put{"client-1", "put", Instant(began), Instant(began + took)};
    return check_promised_operations(record, {put}, {{Instant(20s), Instant(60s)}}, violations);
  };
  CHECK_EQ(promised_shares(judge(5s, 9600ms))->of_all, 100);
  CHECK_EQ(promised_shares(judge(70s, 11600ms))->during_faults, 0);
  const Tally excused = judge(30s, 20s);
  CHECK_EQ(excused.at("promise.judged"), 0);
  CHECK_EQ(excused.at("promise.operations_in_faults"), 1);
  CHECK(violations.empty());
  judge(5s, 9601ms);
  check_sole_report(violations, Oracle::kLiveness, "put of client-1, begun at 5000 ms, took 9601");
}

TEST_CASE_FIXTURE(ForgedWorld, "a copy has time for its steps, and none for beginning again") {
  sound.round_trip = 100ms;
  record.note(Instant(1ms), sound);
  // The copy begins again between 7 s and 13 s. The last pass belongs to an earlier copy.
  std::vector<CopyPass> passes{{Instant(6s), Instant(7s)},
                               {Instant(13s), Instant(20s)},
                               {Instant(4s), Instant(12s), Instant(20s), Instant(28s)}};
  const auto is_late = [&](std::string_view kind, Duration took) {
    Violations violations;
    check_promised_operations(record, {{"client-1", kind, Instant(5s), Instant(5s + took)}}, {},
                              violations, passes);
    return !violations.empty();
  };
  CHECK_FALSE(is_late("copy", 24600ms));
  CHECK(is_late("copy", 24601ms));
  CHECK(is_late("put", 16s));
  passes[1] = {Instant(15s), Instant(20s)};
  CHECK(is_late("copy", 16s));
}

TEST_CASE_FIXTURE(ForgedWorld, "links busy in turn add up, and links busy at once do not") {
  record.note(Instant(1ms), sound);
  record.note_busy_link(1, Instant(12s), 2s);
  record.note_busy_link(2, Instant(12s), 2s);
  record.note_busy_link(2, Instant(15s), 3s);
  record.note_busy_link(kClient, Instant(16s), 1s);
  const auto is_server = [](uint32_t machine) { return machine != kClient; };
  CHECK_EQ(record.busy_time(is_server, Instant(10s), Instant(20s)), 5s);
  CHECK_EQ(record.busy_time(is_server, Instant(12s), Instant(20s)), 3s);
}

}  // namespace
}  // namespace dogfs::sim
