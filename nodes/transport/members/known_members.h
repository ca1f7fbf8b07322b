#pragma once
// KnownMembers: the addresses at which a caller looks for the metadata servers (README.md). Shared
// by the MetadataCalls of one program for one cluster; one thread. An address is only a hint: the
// server there still has to name the cluster, and in a secure cluster to prove who it is.

#include <cstddef>
#include <optional>
#include <vector>

#include "core/base/ids.h"
#include "core/env/network.h"
#include "core/env/saved_members.h"

namespace dogfs::nodes {

class KnownMembers {
 public:
  static constexpr size_t kLearnedMax = 256;

  // `given` are the configured addresses of metadata servers, and must not be empty.
  explicit KnownMembers(std::vector<Address> given, SavedMembers saved = {});

  // The present members, or the given servers until those are known. Never empty.
  const std::vector<Address>& preferred() const { return preferred_; }
  // The other given or saved servers, which are tried last.
  const std::vector<Address>& others() const { return others_; }
  std::vector<Address> all() const;
  size_t size() const { return preferred_.size() + others_.size(); }
  // The members that a server has reported; empty until learn() was called.
  const std::vector<Address>& learned() const { return learned_; }

  // Takes the members of `cluster`, as the server at `teller` has listed them. A given address of
  // the teller stays preferred, because it may be the only route to that member.
  void learn(ClusterId cluster, std::vector<Address> members, const std::optional<Address>& teller);

  const SavedMembers& saved() const { return saved_; }
  // The saved servers are tried from now on, if they belong to this cluster.
  void use_saved(ClusterId cluster);

  // Whether any server has answered a request yet. Only then is the member list worth refreshing.
  bool in_use() const { return in_use_; }
  void note_use() { in_use_ = true; }

 private:
  void add_others(const std::vector<Address>& servers);

  const std::vector<Address> given_;
  const SavedMembers saved_;
  std::vector<Address> learned_;
  std::vector<Address> preferred_;
  std::vector<Address> others_;
  bool in_use_ = false;
};

}  // namespace dogfs::nodes
