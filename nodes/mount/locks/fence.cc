#include "nodes/mount/locks/fence.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/namespace/api/visit_kind.h"

namespace dogfs::mount {
namespace {

// A change that was cancelled, or has an unknown outcome, may still arrive. New leases keep it from
// being applied after its locks are released.
struct UncertainGuards {
  OpenFileLeases& claims;
  OpenFileLeases::Held held;
  ~UncertainGuards() {
    for (const auto& [claim, inode] : held)
      if (claims.can_regain()) claims.replace(inode, claim.file);
  }
};

}  // namespace

size_t Fence::guards_max() const { return claims_.can_regain() ? metadata::kGuardsMax : 0; }

Task<MountResult<OpenFileLeases::Held>> Fence::confirmed_claims(UserIds users, Instant deadline) {
  for (;;) {
    OpenFileLeases::Held held;
    InodePointer regaining;
    for (const InodeId file : table_.locked_files(users)) {
      const InodePointer& inode = claims_.open_files().at(file);
      if (!inode->open->former_claims.empty()) regaining = inode;
      if (inode->open->claim) held[{inode->file.home, inode->open->claim}] = inode;
    }
    const auto is_overdue = [this](const auto& claim) {
      return claims_.is_overdue(*claim.second->open);
    };
    if (regaining) {
      CO_TRY_VOID(co_await claims_.await_replaced(regaining, deadline));
    } else if (held.size() > guards_max() && std::ranges::any_of(held, is_overdue)) {
      // The change itself was not sent, so its outcome is never unknown.
      if (const auto renewed = co_await claims_.renew(std::move(held)); !renewed)
        co_return renewed.error().is_transient() ? refuse(Code::kUnavailable)
                                                 : refuse(renewed.error());
    } else {
      co_return held;
    }
  }
}

void Fence::add_guards(const OpenFileLeases::Held& held, metadata::Operation& operation) const {
  auto* write = std::get_if<metadata::WriteInode>(&operation);
  std::vector<metadata::FileHandle> guards;
  for (const auto& [claim, inode] : held) {
    if (write != nullptr && write->inode.file == inode->file)
      write->claim = claim.file;
    else if (guards.size() < guards_max())
      guards.push_back(claim);
  }
  metadata::visit_kind(
      [&](auto& change) {
        if constexpr (requires { change.guards; }) change.guards = std::move(guards);
      },
      operation);
}

Task<MountResult<metadata::InodeChanged>> Fence::change(UserIds users,
                                                        std::vector<InodePointer> named,
                                                        ClusterCalls::OperationFactory make,
                                                        bool persists) {
  const uint64_t losses = table_.losses(users);
  const Instant deadline = parts_.env.now() + (persists ? kEndlessWait : parts_.options.timeout);
  for (;;) {
    CO_TRY(held, co_await confirmed_claims(users, deadline));
    if (table_.losses(users) != losses ||
        std::ranges::any_of(users, [this](uint32_t user) { return fences_off(user); }))
      co_return refuse(metadata::Obstacle::kClaimLost);
    UncertainGuards doubt{claims_, held};
    const auto guarded = [&] {
      metadata::Operation operation = make();
      add_guards(held, operation);
      return operation;
    };
    auto done = co_await claims_.send(named, guarded, persists);
    if (done || !done.error().is(Code::kUnknown)) doubt.held.clear();
    if (!done || done->obstacle != metadata::Obstacle::kClaimLost) co_return done;
    // A refusal that names no lease refers to the lease of the written file.
    for (const auto& [claim, inode] : held)
      if (done->claim.file ? claim == done->claim : inode == named.front())
        claims_.replace(inode, claim.file);
    if (parts_.env.now() >= deadline) co_return refuse(Code::kUnavailable);
  }
}

}  // namespace dogfs::mount
