# The fuzzer is built only when it is asked for, by tools/fuzz.
set_target_properties(dogfs_fuzzer PROPERTIES EXCLUDE_FROM_ALL ON)
target_link_options(dogfs_fuzzer PRIVATE -fsanitize=fuzzer)
if(DOGFS_SANITIZE MATCHES "fuzzer")
  # Of the gateway it needs the HTTP server alone; the rest would take minutes.
  foreach(file eviction http_connection http_server memory_budget request_codec tenant trusted_proxies)
    target_sources(dogfs_fuzz_targets PRIVATE nodes/gateway/http/${file}.cc)
  endforeach()
  set_target_properties(dogfs_fuzz_targets PROPERTIES LINK_LIBRARIES "dogfs_oidc;dogfs_s3;dogfs_capability;dogfs_sim_world"
                        INTERFACE_LINK_LIBRARIES "dogfs_oidc;dogfs_s3;dogfs_capability;dogfs_sim_world")
endif()
