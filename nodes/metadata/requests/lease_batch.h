#pragma once
// LeaseBatch: the leases that one query of a mount asks for
// (core/namespace/rules/leases/README.md). It chooses the leases for one log entry, and then reads
// their directories with the caller's rights. Its owner makes sure before each call that this
// server leads, and has identified the caller. One thread.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/namespace/rules/leases/lease_grants.h"
#include "nodes/metadata/security/rights/gatekeeper.h"
#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::nodes {

class LeaseBatch {
 public:
  // The arguments outlive the batch. `question` has a DirectoryLeaseQuery.
  LeaseBatch(MetadataGroup& group, rights::Gatekeeper& gatekeeper, const rpc::Peer& peer,
             const metadata::Question& question);

  bool is_empty() const { return wanted_.empty() && query_.trees.empty() && query_.files.empty(); }
  // Reads one budget of rows. Returns true when the choice is complete.
  bool choose_some();
  // Nothing: no further lease can be granted.
  std::optional<metadata::GrantDirectoryLease> chosen() const;
  // Refuses all directories that are not leased already.
  void refuse(const Error& error);
  void report(metadata::DirectoryLeaseAnswer& out);

 private:
  metadata::LocalRows rows() const { return group_.state().tables().local(); }
  bool is_leased(InodeId directory) const;
  Result<void> check_grant(InodeId directory, metadata::LeasePurpose purpose) const;
  bool admits(InodeId directory);
  bool admits_home(const metadata::InodeName& file);
  bool grants_batches() const;
  bool may_choose_ahead() const;
  void choose_next_ahead();
  metadata::QueryResponse ask(metadata::Query query);
  Result<metadata::LeaseGrant> read(InodeId directory, uint32_t names);
  metadata::LeaseGrant grant_of(InodeId directory, uint32_t names);

  MetadataGroup& group_;
  rights::Gatekeeper& gatekeeper_;
  const rpc::Peer& peer_;
  const metadata::Question& question_;
  const metadata::DirectoryLeaseQuery& query_;
  std::vector<InodeId> wanted_;
  metadata::GrantDirectoryLease grant_;
  size_t wanted_done_ = 0;
  size_t files_done_ = 0;
  std::vector<InodeId> unwalked_;  // the stack of the walk ahead
  std::set<InodeId> walked_;
  size_t names_left_;
  std::vector<InodeId> ahead_;
  std::set<InodeId> homes_;
  std::map<InodeId, Duration> refusals_;
  Duration refusal_of_all_ = {};
};

}  // namespace dogfs::nodes
