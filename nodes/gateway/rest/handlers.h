#pragma once
// The handlers of the REST API, grouped as in their table (routes.cc). openapi.json describes the
// request and the answer of each. Plain coroutines.

#include "nodes/gateway/rest/rest_call.h"

namespace dogfs::nodes::rest {

Task<Result<void>> describe_api(RestCall& call);
Task<Result<void>> log_in(RestCall& call);
Task<Result<void>> show_session(RestCall& call);
Task<Result<void>> log_out(RestCall& call);
Task<Result<void>> show_sso(RestCall& call);
Task<Result<void>> begin_sso_login(RestCall& call);
Task<Result<void>> finish_sso_login(RestCall& call);

Task<Result<void>> read_file(RestCall& call);
Task<Result<void>> share_file(RestCall& call);
Task<Result<void>> store_file(RestCall& call);
Task<Result<void>> append_record(RestCall& call);
Task<Result<void>> remove_path(RestCall& call);
Task<Result<void>> stat_path(RestCall& call);
Task<Result<void>> list_directory(RestCall& call);
Task<Result<void>> make_directory(RestCall& call);
Task<Result<void>> set_quota(RestCall& call);
Task<Result<void>> move_path(RestCall& call);
Task<Result<void>> copy_file(RestCall& call);
Task<Result<void>> find_file_shards(RestCall& call);
Task<Result<void>> download_archive(RestCall& call);
Task<Result<void>> show_rights(RestCall& call);

Task<Result<void>> list_trash(RestCall& call);
// Returns a log index such that all later trash entries have a higher index in their names.
Task<Result<uint64_t>> latest_removal(RestCall& call);
Task<Result<void>> purge_trash(RestCall& call);
Task<Result<void>> restore_path(RestCall& call);

Task<Result<void>> list_versions(RestCall& call);
Task<Result<void>> remove_version(RestCall& call);
Task<Result<void>> restore_version(RestCall& call);
Task<Result<void>> list_deleted(RestCall& call);

Task<Result<void>> begin_upload(RestCall& call);
Task<Result<void>> show_upload(RestCall& call);
Task<Result<void>> store_upload_part(RestCall& call);
Task<Result<void>> complete_upload(RestCall& call);
Task<Result<void>> abort_upload(RestCall& call);

Task<Result<void>> set_versioning(RestCall& call);
Task<Result<void>> show_bucket_policy(RestCall& call);
Task<Result<void>> set_bucket_policy(RestCall& call);
Task<Result<void>> remove_bucket_policy(RestCall& call);
Task<Result<void>> show_public_access(RestCall& call);
Task<Result<void>> set_public_access(RestCall& call);
Task<Result<void>> show_lifecycle(RestCall& call);
Task<Result<void>> set_lifecycle(RestCall& call);
Task<Result<void>> remove_lifecycle(RestCall& call);
Task<Result<void>> show_bucket_tags(RestCall& call);
Task<Result<void>> set_bucket_tags(RestCall& call);

Task<Result<void>> cluster_status(RestCall& call);
Task<Result<void>> list_servers(RestCall& call);
Task<Result<void>> plan_removal(RestCall& call);
Task<Result<void>> remove_server(RestCall& call);
Task<Result<void>> show_group(RestCall& call);
Task<Result<void>> show_quorum(RestCall& call);
Task<Result<void>> show_traffic(RestCall& call);
Task<Result<void>> show_drains(RestCall& call);
Task<Result<void>> drain_servers(RestCall& call);
Task<Result<void>> keep_servers(RestCall& call);

Task<Result<void>> list_metadata_groups(RestCall& call);
Task<Result<void>> split_metadata_group(RestCall& call);
Task<Result<void>> move_metadata_group(RestCall& call);
Task<Result<void>> automate_metadata_groups(RestCall& call);

Task<Result<void>> list_conversions(RestCall& call);
Task<Result<void>> cancel_conversion(RestCall& call);

Task<Result<void>> list_mounts(RestCall& call);
Task<Result<void>> evict_mount(RestCall& call);

Task<Result<void>> list_snapshots(RestCall& call);
Task<Result<void>> create_snapshot(RestCall& call);
Task<Result<void>> delete_snapshot(RestCall& call);
Task<Result<void>> keep_snapshot(RestCall& call);
Task<Result<void>> list_snapshot_files(RestCall& call);
Task<Result<void>> restore_snapshot_file(RestCall& call);

Task<Result<void>> show_security(RestCall& call);
Task<Result<void>> set_security_mode(RestCall& call);
Task<Result<void>> create_join_token(RestCall& call);
Task<Result<void>> revoke_join_token(RestCall& call);
Task<Result<void>> renew_certificates(RestCall& call);
Task<Result<void>> revoke_certificate(RestCall& call);

Task<Result<void>> list_ring_keys(RestCall& call);
Task<Result<void>> create_ring_key(RestCall& call);
Task<Result<void>> rotate_ring_key(RestCall& call);
Task<Result<void>> rewrap_key_ring(RestCall& call);
Task<Result<void>> export_key_ring(RestCall& call);
Task<Result<void>> set_storage_policy(RestCall& call);

Task<Result<void>> list_users(RestCall& call);
Task<Result<void>> add_user(RestCall& call);
Task<Result<void>> change_user(RestCall& call);
Task<Result<void>> remove_user(RestCall& call);
Task<Result<void>> list_access_keys(RestCall& call);
Task<Result<void>> add_key(RestCall& call);
Task<Result<void>> set_key_expiry(RestCall& call);
Task<Result<void>> remove_key(RestCall& call);
Task<Result<void>> list_user_groups(RestCall& call);
Task<Result<void>> add_user_group(RestCall& call);
Task<Result<void>> change_user_group(RestCall& call);
Task<Result<void>> remove_user_group(RestCall& call);
Task<Result<void>> list_policies(RestCall& call);
Task<Result<void>> store_policy(RestCall& call);
Task<Result<void>> remove_policy(RestCall& call);
Task<Result<void>> check_user_access(RestCall& call);
Task<Result<void>> list_audit_records(RestCall& call);

}  // namespace dogfs::nodes::rest
