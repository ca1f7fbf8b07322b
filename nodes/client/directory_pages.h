#pragma once
// DirectoryPages: the entries of a directory in the order of their names, a page at a time.
//
//   for (DirectoryPages pages(client, path); !pages.at_end();) {
//     CO_TRY(entries, co_await pages.next());
//     ...
//   }
//
// The pages are no snapshot, but an entry that is there all the time comes exactly once, even if
// the caller removes entries meanwhile. The client outlives the iterator; one call at a time.

#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/env/task.h"
#include "core/namespace/api/queries.h"

namespace dogfs::nodes {

class Client;

class DirectoryPages {
 public:
  DirectoryPages(Client& client, std::string path);
  // Starts after `query.after`. A limit of 0 asks for the largest pages.
  DirectoryPages(Client& client, metadata::ListQuery query);

  bool at_end() const { return at_end_; }
  // The next page; only the last page can be empty. Errors of Client::list: after an error, the
  // next call asks for the same page again.
  Task<Result<std::vector<metadata::ListEntry>>> next();

 private:
  Client& client_;
  metadata::ListQuery query_;
  bool at_end_ = false;
};

}  // namespace dogfs::nodes
