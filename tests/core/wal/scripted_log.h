#pragma once
// Drives the write-ahead log on a simulated host, with the workload of rig.h or with one script.
// Each function fails the test if the log breaks a guarantee. Arguments must outlive the call.

#include "tests/core/wal/rig.h"

#include "tests/doctest.h"

namespace dogfs::wal {

inline constexpr int kRounds = 8;

inline void live(Rig& rig, int rounds = kRounds, uint64_t segment_bytes = 2048) {
  rig.live([&rig, rounds, segment_bytes](Env& env) {
    return life(env, rig.options(segment_bytes), rig.ledger, rounds);
  });
}

// Reopens the log on a healthy disk, appends, cuts the power and reopens: no record may be lost.
inline void check_sound(Rig& rig) {
  rig.host.disk_model().clear_trap();
  for (int again = 0; again < 2; ++again) {
    live(rig, 2);
    REQUIRE_EQ(rig.ledger.complaint, "");
    REQUIRE_MESSAGE(!rig.ledger.open_error, rig.ledger.open_error->message);
    rig.end_life(true);
  }
}

inline Task<> append_and_wait(Wal& wal, Ledger& ledger, GroupId group,
                              std::vector<std::string> records, int& durable) {
  const auto ticket = wal.append(group, records);
  REQUIRE(ticket);
  ledger.take(*ticket, group, records);
  REQUIRE(co_await wal.durable(*ticket));
  ledger.promise(*ticket);
  ++durable;
}

using Script = Task<> (*)(Env& env, Nursery& children, Wal& wal, Rig& rig);

inline Task<> run_script(Env& env, Rig& rig, uint64_t segment_bytes, Script script) {
  auto wal = co_await open_log(env, rig.options(segment_bytes), rig.ledger);
  REQUIRE(wal);
  co_await nursery(env, [&](Nursery& children) {
    children.spawn((*wal)->run());
    return script(env, children, **wal, rig);
  });
}

inline void play(Rig& rig, uint64_t segment_bytes, Script script) {
  rig.live([&rig, segment_bytes, script](Env& env) {
    return run_script(env, rig, segment_bytes, script);
  });
  CHECK_EQ(rig.ledger.complaint, "");
}

}  // namespace dogfs::wal
