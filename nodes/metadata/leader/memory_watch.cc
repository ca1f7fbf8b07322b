#include "nodes/metadata/leader/memory_watch.h"

#include <utility>

#include "core/env/nursery.h"
#include "core/proto/admin_messages.h"
#include "core/proto/metadata.pb.h"
#include "core/rpc/client.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kAskForMemoryEvery = 5s;
constexpr Duration kAskForScarceMemoryEvery = 500ms;
constexpr Duration kMemoryAnswerLimit = waits::kAnswer;

}  // namespace

Task<> MemoryWatch::run(std::function<std::vector<MetadataGroup*>()> led) {
  if (env_.telemetry() == nullptr && own().limit_bytes == 0) co_return;
  for (;; co_await env_.sleep(kAskForScarceMemoryEvery)) {
    std::map<raft::Member, Asked> members;
    for (MetadataGroup* group : led()) {
      const raft::Core& core = group->host().core();
      for (const raft::Member& member : core.configuration().members())
        if (member != core.self() && core.is_heard(member)) members[member] = others_[member];
    }
    others_ = std::move(members);
    co_await nursery(env_, [this](Nursery& calls) {
      for (const auto& [member, asked] : others_) {
        const MemoryReading memory = of(member);
        const bool scarce = memory.limit_bytes > 0 && memory.needed_bytes > memory.limit_bytes / 3;
        if (scarce || asked.disk_hangs || env_.now() >= asked.again_at) calls.spawn(ask(member));
      }
      return calls.join();
    });
  }
}

bool MemoryWatch::is_overloaded(const raft::Member& member) const {
  const auto found = others_.find(member);
  return found != others_.end() && found->second.overloaded;
}

bool MemoryWatch::has_hung_disk(const raft::Member& member) const {
  const auto found = others_.find(member);
  return found != others_.end() && found->second.disk_hangs;
}

std::optional<proto::DamageReport> MemoryWatch::damage_of(const raft::Member& member) const {
  const auto found = others_.find(member);
  return found != others_.end() ? found->second.damage : std::nullopt;
}

Task<> MemoryWatch::ask(raft::Member member) {
  const Address address = peers_.address(member.node);
  if (address.host.empty()) co_return;
  proto::MetadataStatusRequest request;
  request.set_only_own(true);
  const auto answer = co_await client_.call<proto::MetadataStatusReply>(
      address, rpc::Method::kMetadataStatus, request, kMemoryAnswerLimit);
  Asked& asked = others_.at(member);
  asked = {.again_at = env_.now() + kAskForMemoryEvery};
  // Another server may have taken this member's address.
  if (!answer || answer->message.store != member.store) co_return;
  const proto::MetadataStatusReply& said = answer->message;
  asked.overloaded = said.overloaded;
  asked.disk_hangs = said.disk_hangs;
  asked.damage = said.damage;
  gauge_.hear(member, {said.memory_bytes, said.memory_needed_bytes, said.memory_limit_bytes});
}

}  // namespace dogfs::nodes
