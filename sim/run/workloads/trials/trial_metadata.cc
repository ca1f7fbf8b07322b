#include "sim/run/workloads/trials/trial_metadata.h"

#include "core/base/check.h"

namespace dogfs::sim {

TrialMetadata::TrialMetadata(Random& random, uint32_t version_min) {
  const auto version = random.between(version_min, metadata::kLatestClusterVersion);
  const auto created = apply(metadata::CreateCluster{.cluster = ClusterId(1),
                                                     .policy = *placement::Policy::parse("rs-4-2"),
                                                     .block_bytes = limits::kMiB,
                                                     .cell_bytes = 64 * limits::kKiB,
                                                     .inline_bytes = 4 * limits::kKiB,
                                                     .version = static_cast<uint32_t>(version)});
  CHECK(created, "{}", created.error());
  client_ = std::get<metadata::ClientRegistered>(*apply(metadata::RegisterClient{})).client;
}

WallTime TrialMetadata::now() const {
  return {static_cast<int64_t>(state_.applied().value) * 1'000'000'000};
}

metadata::Response TrialMetadata::apply(metadata::Operation operation,
                                        std::optional<metadata::Asker> asker) {
  const LogIndex index = state_.applied().next();
  metadata::Command command{.wall = {now().nanoseconds + 1'000'000'000},
                            .operation = std::move(operation),
                            .asker = std::move(asker)};
  if (!metadata::leader_operation(command.operation)) {
    command.client = client_;
    command.request = command.acknowledged_below = RequestId(index.value);
  }
  return state_.apply(index, command);
}

Result<metadata::Reply> TrialMetadata::require(metadata::Operation operation) {
  const std::string_view name = metadata::operation_name(operation);
  auto response = apply(std::move(operation));
  if (took_effect(response)) return response;
  return disagreement("{} is refused: {}", name,
                      response ? "by a rule of S3" : response.error().message);
}

bool took_effect(const metadata::Response& response) {
  if (!response) return false;
  const auto* changed = std::get_if<metadata::ObjectChanged>(&*response);
  return changed == nullptr || changed->outcome == metadata::ObjectOutcome::kDone;
}

}  // namespace dogfs::sim
