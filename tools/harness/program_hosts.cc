#include "tools/harness/program_hosts.h"

#include <algorithm>
#include <utility>

#include "sim/run/faults/injector.h"
#include "sim/world/host.h"

namespace dogfs::sim {
namespace {

constexpr std::string_view kAnyProgram = "client:any";

Task<> idle_program(Env&) { co_return; }

}  // namespace

void ProgramHosts::add(Host& host, Life life) {
  host.set_main(life.main ? life.main : idle_program);
  programs_.emplace(host.name(), Program{.host = &host, .ended = std::move(life.ended)});
  host.boot();
}

void ProgramHosts::remove(Host& host) {
  const auto program = programs_.extract(host.name());
  host.set_main(idle_program);  // healing restarts every host, so leave this one nothing to run
  if (!program || program.mapped().end_of_death) return;
  host.crash();
  program.mapped().ended();
}

Host* ProgramHosts::find(const std::string& name) const {
  const auto found = programs_.find(name);
  return found == programs_.end() ? nullptr : found->second.host;
}

Result<void> ProgramHosts::inject(const ProgramFault& fault) {
  if (fault.kind > ProgramFault::kPause)
    return fail(Code::kInvalid, "{} is no kind of a program's fault", int{fault.kind});
  if (fault.victim != kAnyProgram && find(fault.victim) == nullptr)
    return fail(Code::kInvalid,
                "{:?} is no client or endpoint of this cluster; add the client first, or name {}",
                fault.victim, kAnyProgram);
  if (fault.kind == ProgramFault::kPause && (fault.lasts <= 0ms || fault.lasts > 24h))
    return fail(Code::kInvalid, "the pause of a program lasts from 1 ms to 24 hours");
  waiting_.push_back(fault);
  return {};
}

Duration ProgramHosts::begin_call(Host& host) {
  if (is_dead(host)) return {};
  const auto due = take_due(host, ProgramFault::kKill, ProgramFault::kPause);
  if (!due) return {};
  if (due->kind == ProgramFault::kPause) {
    injector_.inject_now(pauses_.emplace_back(
        Fault{.kind = FaultKind::kPause, .victim = host.name(), .duration = due->lasts}));
    return due->lasts;
  }
  Program& program = programs_.at(host.name());
  program.end_of_death = injector_.tell_of({.kind = FaultKind::kKill}, host);
  host.crash();
  program.ended();
  return {};
}

Loss ProgramHosts::begin_change(Host& host) {
  const auto due = take_due(host, ProgramFault::kLostReply, ProgramFault::kLostRequest);
  if (!due) return Loss::kNone;
  return due->kind == ProgramFault::kLostReply ? Loss::kReply : Loss::kRequest;
}

bool ProgramHosts::is_dead(const Host& host) const {
  const auto found = programs_.find(host.name());
  return found == programs_.end() || found->second.end_of_death;
}

bool ProgramHosts::any_dead() const {
  return std::ranges::any_of(programs_,
                             [](const auto& named) { return bool{named.second.end_of_death}; });
}

void ProgramHosts::restart() {
  for (auto& [name, program] : programs_) {
    if (!program.end_of_death) continue;
    std::exchange(program.end_of_death, nullptr)();
    program.host->boot();
  }
}

std::optional<ProgramFault> ProgramHosts::take_due(const Host& host, ProgramFault::Kind one,
                                                   ProgramFault::Kind other) {
  std::optional<ProgramFault> due;
  for (auto fault = waiting_.begin(); fault != waiting_.end();) {
    const bool counts = (fault->kind == one || fault->kind == other) &&
                        (fault->victim == kAnyProgram || fault->victim == host.name());
    if (counts && fault->after_calls == 0 && !due) {
      due = *fault;
      fault = waiting_.erase(fault);
      continue;
    }
    if (counts && fault->after_calls > 0) --fault->after_calls;
    ++fault;
  }
  return due;
}

}  // namespace dogfs::sim
