# How much a release build optimises each library. The optimiser takes most of the compiler's time, so
# only code that runs for each request or each byte gets all of it. After a change here, compare
# `dogfs bench` and the speed of the simulator with the build before.

# Serves requests, but spends its time in other libraries and in the kernel, so inlining gains little.
set(DOGFS_LESS_INLINED
    chunk wal net transport node_client node_chunk metadata_raft metadata_state metadata_requests
    namespace_rules namespace_partition namespace mount)
# Runs often, but takes little of any profile: the leader's loops, rights, the simulator's actors.
set(DOGFS_LIGHT
    trust repair access oidc metadata_leader metadata_security metadata_partition node_metadata
    gateway_sso gateway_rest gateway_import gateway_console client cli cli_headers transfer
    tool_mount sim_run sim_shrink sim_rehearsal view sim c c_sim)
# Runs when a server starts or joins; or reads a command line, calls other libraries and prints.
set(DOGFS_UNOPTIMISED
    health node_server metadata_membership master_key local_cluster session cluster_commands keys
    security files admin recovery server tool_gateway staging dogfs dogfs-sim)

function(dogfs_release_options targets)
  if(DOGFS_SANITIZE OR NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    return()
  endif()
  foreach(name ${targets})
    if(TARGET dogfs_${name})
      set(name dogfs_${name})
    endif()
    if(TARGET ${name})
      target_compile_options(${name} PRIVATE "$<$<CONFIG:Release>:${ARGN}>")
    endif()
  endforeach()
endfunction()

# Clang refuses a precompiled header of another level only because of the macro __OPTIMIZE__.
function(dogfs_leave_unoptimised)
  dogfs_release_options("${ARGN}" -O0 "SHELL:-Xclang -fno-validate-pch")
endfunction()

# Of the copies of an inline function the linker keeps the first that it meets. So the libraries that
# all requests pass through come first, and no copy of a less optimised library replaces theirs.
function(dogfs_link_optimised_first program)
  foreach(library base env rpc raft wal chunk proto namespace_store namespace_rules net transport
                  node_client node_chunk metadata_raft sim_world)
    dogfs_sees(seen ${program} ${library})
    if(seen)
      list(APPEND first $<TARGET_FILE:dogfs_${library}>)
    endif()
  endforeach()
  target_link_options(${program} PRIVATE LINKER:--whole-archive ${first} LINKER:--no-whole-archive)
endfunction()

dogfs_release_options("${DOGFS_LESS_INLINED}" "SHELL:-mllvm -inline-threshold=75"
                      "SHELL:-mllvm -inlinehint-threshold=150")
dogfs_release_options("${DOGFS_LIGHT}" -O1 "SHELL:-mllvm -inline-threshold=25"
                      "SHELL:-mllvm -inlinehint-threshold=75")
dogfs_leave_unoptimised(${DOGFS_UNOPTIMISED})
foreach(program dogfs dogfs-sim dogfs-bench)
  dogfs_link_optimised_first(${program})
endforeach()
