#include "sim/check/wire.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

WireRecord get_of_ten_megabytes() {
  return {.what = "a get",
          .ended = Instant(10s),
          .bytes_needed = 10'000'000,
          .bytes_sent = 20'000,
          .bytes_received = 10'400'000};
}

Violations wire_verdict(const WireRecord& record) {
  Violations violations;
  check_wire(record, violations);
  check_near_reads(record, violations);
  return violations;
}

TEST_CASE("the wire oracle allows a twentieth more bytes, in both directions together") {
  WireRecord record = get_of_ten_megabytes();
  CHECK(wire_verdict(record).empty());
  SUBCASE("received") { record.bytes_received += 200'000; }
  SUBCASE("sent") { record.bytes_sent += 200'000; }
  CHECK(wire_verdict(record).count(Oracle::kWire) == 1);
}

TEST_CASE("the wire oracle tells a refusal amid moving bytes from a refusal after silence") {
  WireRecord record = get_of_ten_megabytes();
  record.refusal = "no answer";
  record.progress = {{Instant(3s), 500'000}, {Instant(9s), 500'300}, {Instant(11s), 900'000}};
  CHECK(wire_verdict(record).count(Oracle::kWire) == 0);
  CHECK(wire_verdict(record).count(Oracle::kLiveness) == 1);
  record.progress[1].bytes = 600'000;
  CHECK(wire_verdict(record).count(Oracle::kWire) == 1);
}

TEST_CASE("the wire oracle notices reads that pass over a near replica") {
  WireRecord record = get_of_ten_megabytes();
  record.bytes_from_afar = 1'000'000;
  CHECK(wire_verdict(record).empty());
  ++record.bytes_from_afar;
  CHECK(wire_verdict(record).count(Oracle::kWire) == 1);
}

}  // namespace
}  // namespace dogfs::sim
