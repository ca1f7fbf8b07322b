#include "sim/run/workloads/operation_log.h"

#include <cerrno>

#include "sim/check/history.h"
#include "sim/record/recording.h"
#include "sim/run/workloads/error_judge.h"

namespace dogfs::sim {

size_t OperationLog::begin(Call call) {
  entries_.push_back({{.client = std::move(call.client),
                       .kind = call.kind,
                       .began = clock_.now(),
                       .ended = kNever,
                       .end = Sample::End::kUnknown,
                       .changes = call.changes},
                      std::move(call.text)});
  return entries_.size() - 1;
}

void OperationLog::end(size_t number, Sample::End how, std::string answer) {
  Entry& entry = entries_.at(number);
  entry.sample.ended = clock_.now();
  entry.sample.end = how;
  entry.answer = std::move(answer);
}

void OperationLog::end(size_t number, const Error& error) {
  const Entry& entry = entries_.at(number);
  errors_.judge_outage(entry.text, entry.sample.began, error, needs_of(entry.sample.kind));
  const auto failed = error.is(Code::kUnknown) ? Sample::End::kUnknown : Sample::End::kRefused;
  end(number, is_right_answer(error.code) ? Sample::End::kDeclined : failed,
      std::string(code_name(error.code)));
}

// A program cannot know whether a change that failed with EIO took effect.
void OperationLog::end(size_t number, int error_number) {
  const bool is_outage = error_number == EIO || error_number == ENOSPC || error_number == ESTALE;
  const bool unknown = error_number == EIO && entries_.at(number).sample.changes;
  const auto failed = unknown ? Sample::End::kUnknown : Sample::End::kRefused;
  end(number, is_outage ? failed : Sample::End::kDeclined, fmt::format("errno {}", error_number));
}

void OperationLog::sample(std::vector<Sample>& samples) const {
  for (const Entry& entry : entries_)
    if (!entry.sample.client.empty() && entry.sample.ended != kNever)
      samples.push_back(entry.sample);
}

void OperationLog::record(Recording& recording) const {
  for (const auto& [sample, text, answer] : entries_) {
    if (sample.client.empty()) continue;
    const Outcome failed =
        sample.end == Sample::End::kUnknown ? Outcome::kUnknown : Outcome::kRefused;
    recording.add_operation(sample.client, {sample.began, sample.ended},
                            sample.end == Sample::End::kDone ? Outcome::kDone : failed, text,
                            answer, !sample.failed());
  }
}

}  // namespace dogfs::sim
