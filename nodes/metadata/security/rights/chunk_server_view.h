#pragma once
// What a chunk server may know of a file. To seal a block it needs the file's open end. To answer a
// retried append it needs the number of copies of earlier blocks. It gets none of the file's bytes
// or keys, and no names or servers of those blocks. A pure function.

#include "core/namespace/api/locations.h"

namespace dogfs::nodes::rights {

metadata::FileLocation as_chunk_servers_see(metadata::FileLocation whole);

}  // namespace dogfs::nodes::rights
