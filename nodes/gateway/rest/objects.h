#pragma once
// Where the REST API meets buckets. It speaks of paths, but a file in a bucket is an object, too:
// what replaces or removes it must keep its former version, and a new one gets the lock of its
// bucket, just as through S3.

#include "nodes/gateway/objects/internal_call.h"
#include "nodes/gateway/objects/object_versions.h"
#include "nodes/gateway/rest/rest_call.h"

namespace dogfs::nodes::rest {

// The object that a path is. Null: it is in no bucket, or has names of the gateway's own.
std::unique_ptr<InternalCall> object_at(RestCall& call, const std::string& path);
// The same, or kPrecondition.
Result<std::unique_ptr<InternalCall>> required_object(RestCall& call, const std::string& path);
// What a write to the path makes; without `keep` where there are no versions.
Task<Result<NewVersion>> version_at(RestCall& call, std::string path);
// Behind such a write.
Task<> finish_version(RestCall& call, std::string path, NewVersion version);

// The file, or that version of it, if the caller may read it.
Task<Result<FoundObject>> find_readable(RestCall& call, std::string path, std::string version);
Task<Result<void>> copy_to(RestCall& call, FoundObject source, std::string to, bool replace);

}  // namespace dogfs::nodes::rest
