#pragma once
// The keys below a folder. Access policies speak of keys, so a user's request for a whole folder is
// authorised and done key by key.

#include <set>
#include <string>
#include <vector>

#include "nodes/gateway/rest/files/places.h"

namespace dogfs::nodes::rest {

// KeyPages: the current objects below a folder, with their tags and ACLs, a page at a time, for a
// caller who may list them all. Lives within the call.
class KeyPages {
 public:
  KeyPages(RestCall& call, const Folder& folder);

  bool at_end() const { return at_end_; }
  // Returns the next page. kDenied; kNotFound if the bucket does not exist.
  Task<Result<std::vector<metadata::ObjectVersion>>> next();

 private:
  RestCall& call_;
  ObjectRequest request_;
  metadata::KeyRange range_;
  bool at_end_ = false;
};

// Returns the first `count` keys below the folder. Neither this nor the next checks permissions.
Task<Result<std::vector<std::string>>> first_keys(RestCall& call, Folder folder, uint32_t count);
// Returns the `prefixes` (directly below the folder) that have no current object. A directory
// outlasts its deleted keys, because their versions are stored in it.
Task<Result<std::set<std::string>>> prefixes_without_keys(RestCall& call, Folder folder,
                                                          std::set<std::string> prefixes);

// Removes the directory if it is empty, is no object, and has no quota or layout to lose.
Task<Result<void>> remove_if_bare(RestCall& call, std::string path);

}  // namespace dogfs::nodes::rest
