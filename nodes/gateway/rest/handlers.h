#pragma once
// The handlers of the REST API, by what they speak of; rest_service.cc has their table. What each
// takes and gives stands in page/openapi.json. Plain coroutines.

#include "nodes/gateway/rest/rest_call.h"

namespace dogfs::nodes::rest {

Task<Result<void>> read_file(RestCall& call);
Task<Result<void>> store_file(RestCall& call);
Task<Result<void>> remove_path(RestCall& call);
Task<Result<void>> stat_path(RestCall& call);
Task<Result<void>> list_directory(RestCall& call);
Task<Result<void>> make_directory(RestCall& call);
Task<Result<void>> move_path(RestCall& call);
Task<Result<void>> copy_file(RestCall& call);
Task<Result<void>> share_file(RestCall& call);
Task<Result<void>> find_file_shards(RestCall& call);
Task<Result<void>> list_trash(RestCall& call);
Task<Result<void>> restore_path(RestCall& call);

Task<Result<void>> cluster_status(RestCall& call);
Task<Result<void>> list_servers(RestCall& call);
Task<Result<void>> show_group(RestCall& call);
Task<Result<void>> drain_servers(RestCall& call);
Task<Result<void>> keep_servers(RestCall& call);

Task<Result<void>> list_users(RestCall& call);
Task<Result<void>> add_user(RestCall& call);
Task<Result<void>> change_user(RestCall& call);
Task<Result<void>> remove_user(RestCall& call);
Task<Result<void>> add_key(RestCall& call);
Task<Result<void>> remove_key(RestCall& call);

Task<Result<void>> append_record(RestCall& call);
Task<Result<void>> set_quota(RestCall& call);
Task<Result<void>> list_versions(RestCall& call);
Task<Result<void>> restore_version(RestCall& call);
Task<Result<void>> set_versioning(RestCall& call);
Task<Result<void>> begin_upload(RestCall& call);
Task<Result<void>> show_upload(RestCall& call);
Task<Result<void>> store_upload_part(RestCall& call);
Task<Result<void>> complete_upload(RestCall& call);
Task<Result<void>> abort_upload(RestCall& call);
Task<Result<void>> show_traffic(RestCall& call);
Task<Result<void>> list_policies(RestCall& call);
Task<Result<void>> store_policy(RestCall& call);
Task<Result<void>> remove_policy(RestCall& call);

}  // namespace dogfs::nodes::rest
