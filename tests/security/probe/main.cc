// Runs the simulator's tests of capability misuse against a real cluster, and prints one line for
// each forbidden request: its kind, then "served" or the error.
//
//   dogfs_capability_probe METADATA_SERVER PREFIX
//
// DOGFS_ACCESS_KEY and DOGFS_SECRET_KEY name the root key. The same with EVE_ and BOB_ in place of
// DOGFS_ name two users who may write files whose paths begin with PREFIX.

#include <cstdio>
#include <cstdlib>

#include "core/env/nursery.h"
#include "core/trust/trust.h"
#include "sim/run/workloads/trust/capabilities/misuse_fixture.h"
#include "sim/run/workloads/trust/extra_identity.h"
#include "tools/client/client_program.h"

namespace dogfs::sim {
namespace {

std::string variable(const std::string& name) {
  const char* value = std::getenv(name.c_str());
  return value == nullptr ? "" : value;
}

Result<std::shared_ptr<trust::Trust>> trust_from(const std::string& stem) {
  return trust::Trust::of_client(
      {.access_key = variable(stem + "_ACCESS_KEY"), .secret = variable(stem + "_SECRET_KEY")});
}

Task<> print_outcome(Misuse misuse, Task<Result<void>> request) {
  const auto outcome = co_await std::move(request);
  fmt::print("{}: {}\n", misuse.kind, outcome ? "served" : fmt::format("{}", outcome.error()));
}

Task<> play_all(Nursery& children, MisuseFixture& fixture) {
  for (MisusingUser* actor : {&fixture.eve, &fixture.bob, &fixture.root}) {
    children.spawn(actor->client.run());
    children.spawn(actor->rpc.run());
  }
  for (const MisuseCase trick : all_misuse_cases())
    if (const auto played = co_await trick(fixture); !played)
      fmt::print("not played: {}\n", played.error());
}

Task<Result<void>> probe(Env& env, nodes::ClientOptions options, std::string prefix) {
  CO_TRY(eve_trust, trust_from("EVE"));
  CO_TRY(bob_trust, trust_from("BOB"));
  ExtraIdentity as_eve(env, eve_trust);
  ExtraIdentity as_bob(env, bob_trust);
  MisusingUser eve(as_eve.env(), options);
  MisusingUser bob(as_bob.env(), options);
  MisusingUser root(env, options);
  MisuseFixture fixture{eve, bob, root, std::move(prefix), print_outcome};
  co_await nursery(env, [&](Nursery& children) { return play_all(children, fixture); });
  co_return Result<void>();
}

}  // namespace
}  // namespace dogfs::sim

int main(int count, char** arguments) {
  using namespace dogfs;
  const auto server = Address::parse(count == 3 ? arguments[1] : "");
  if (!server) return 2;
  const nodes::ClientOptions options{.metadata = {*server}};
  const auto done = run_with_client(
      options, [&](Env& env, nodes::Client&) { return sim::probe(env, options, arguments[2]); });
  if (!done) fmt::print(stderr, "{}\n", done.error());
  return done ? 0 : 1;
}
