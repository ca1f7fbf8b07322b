#pragma once
// TrialMetadata: a metadata state machine with one client, for direct trials. Each command is the
// next log entry, and the wall clock counts the entries. Owned by one trial.

#include <optional>
#include <string>
#include <utility>

#include "core/base/random.h"
#include "core/namespace/state_machine.h"

namespace dogfs::sim {

class TrialMetadata {
 public:
  // The cluster's version is drawn from `version_min` up to the latest.
  TrialMetadata(Random& random, uint32_t version_min);

  metadata::Response apply(metadata::Operation operation,
                           std::optional<metadata::Asker> asker = {});
  // For an operation that the model allows. The error names the operation.
  Result<metadata::Reply> require(metadata::Operation operation);

  template <class Answer>
  Result<Answer> read(const metadata::Query& query) const {
    TRY(answer, state_.answer(query));
    return std::get<Answer>(std::move(answer));
  }

  const metadata::StateMachine& state() const { return state_; }
  // The time of the last command.
  WallTime now() const;

 private:
  metadata::StateMachine state_;
  ClientId client_;
};

// Whether the answer is neither an error nor a refusal of S3.
bool took_effect(const metadata::Response& response);

template <class... Args>
std::unexpected<Error> disagreement(fmt::format_string<Args...> text, Args&&... args) {
  return fail(Error{Code::kInvalid, fmt::format(text, std::forward<Args>(args)...)});
}

}  // namespace dogfs::sim
