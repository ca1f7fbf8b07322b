# DogFS. The table below is the architecture: a library may include only what its LINK line names
# (and what those name), and a test checks that it is so (tools/lint).
cmake_minimum_required(VERSION 3.25)
project(dogfs VERSION 0.1.1 LANGUAGES C CXX)

option(DOGFS_PROGRAMS "build dogfs itself, not only the client library" ${PROJECT_IS_TOP_LEVEL})
option(DOGFS_TESTS "build the tests" ${PROJECT_IS_TOP_LEVEL})
option(DOGFS_MUTANTS "compile the planted bugs in, for dogfs sim mutants" OFF)
option(DOGFS_COMPANIONS "install dogfs-sim and dogfs-bench with dogfs, and build them for its tests" ON)
option(DOGFS_GATEWAY "build the gateway (S3, REST, console) into dogfs" ON)
option(DOGFS_INCREMENTAL "make the build after an edit fast, not the first build (preset dev)" OFF)
set(DOGFS_SANITIZE "" CACHE STRING "sanitizers, as -fsanitize takes them")

include(tools/cmake/toolchain.cmake)
include(tools/cmake/targets.cmake)

# Deterministic core, pure folders first: they decide and never wait.
dogfs_library(base        core/base        LINK fmt::fmt PkgConfig::isal OpenSSL::Crypto)
dogfs_library(crypto      core/crypto      LINK base)
dogfs_library(raft        core/raft        LINK base)
dogfs_library(placement   core/placement   LINK base)
dogfs_library(namespace   core/namespace   LINK base placement)
dogfs_library(encryption  core/encryption  LINK base crypto namespace)
dogfs_library(ec          core/ec          LINK base)
dogfs_library(repair      core/repair      LINK base placement namespace)

# The seam, and what speaks through it.
dogfs_library(env         core/env         LINK base crypto asio)
dogfs_protocol(proto      core/proto       LINK base raft namespace placement)
dogfs_library(trust       core/trust       LINK env crypto)
dogfs_library(rpc         core/rpc         LINK env trust proto_generated)
dogfs_library(chunk       core/chunk       LINK env ec)
dogfs_library(wal         core/wal         LINK env)

# How clients and chunk servers alike reach the metadata leader and the chunk servers.
dogfs_library(capability  nodes/capability LINK trust chunk ec namespace)
dogfs_library(transport   nodes/transport  LINK capability rpc chunk ec namespace placement proto)

# What a user's program links.
dogfs_library(node_client nodes/client     LINK transport encryption rpc namespace placement proto)
dogfs_library(tls         net/tls          LINK env trust OpenSSL::SSL)
dogfs_library(net         net              LINK env tls Threads::Threads spdlog::spdlog)
dogfs_library(client      tools/client     LINK node_client net)
include(tools/cmake/install.cmake)
dogfs_install_library(client)
if(NOT DOGFS_PROGRAMS)
  set_target_properties(dogfs_repair dogfs_wal PROPERTIES EXCLUDE_FROM_ALL ON)
  return()  # a part of another project
endif()

# What is wrong with a cluster, for its command line and its console.
dogfs_library(health      nodes/health     LINK node_client nlohmann_json::nlohmann_json)

# What HTTP and S3 say, and the gateway that speaks them for a client.
dogfs_library(http        core/http        LINK base)
dogfs_library(s3          core/s3          LINK http crypto namespace PkgConfig::xxhash pugixml::pugixml nlohmann_json::nlohmann_json)
dogfs_library(oidc        core/oidc        LINK s3 crypto nlohmann_json::nlohmann_json)
dogfs_library(access      nodes/access     LINK s3 nlohmann_json::nlohmann_json)
dogfs_library(gateway_http    nodes/gateway/http    LINK node_client http)
dogfs_library(gateway_objects nodes/gateway/objects LINK node_client s3 access)
dogfs_library(gateway_auth    nodes/gateway/auth    LINK gateway_http gateway_objects oidc nlohmann_json::nlohmann_json)
dogfs_library(gateway_s3      nodes/gateway/s3      LINK gateway_auth)
dogfs_library(gateway_sso     nodes/gateway/sso     LINK gateway_auth)
dogfs_library(gateway_rest    nodes/gateway/rest    LINK gateway_sso health)
dogfs_library(gateway_import  nodes/gateway/import  LINK gateway_auth)
dogfs_library(gateway_console nodes/gateway/console LINK gateway_http s3)
dogfs_library(gateway         nodes/gateway         LINK gateway_s3 gateway_rest gateway_import gateway_console)
dogfs_text(gateway_rest nodes/gateway/rest/openapi.json nodes/gateway/rest/openapi.json.inc)
dogfs_texts(gateway_console nodes/gateway/console/page nodes/gateway/console/page_files.inc)

# Nodes wait: they perform what the pure code decides.
dogfs_library(nodes       nodes            LINK access transport encryption rpc wal chunk raft namespace placement repair ec proto)

# The simulated world; net is the real one. Neither includes the other, and no node includes either.
dogfs_library(sim_world   sim/world        LINK env)
dogfs_library(sim_check   sim/check        LINK base raft namespace chunk ec)
dogfs_library(sim_run     sim/run          LINK sim_world sim_check nodes node_client gateway pugixml::pugixml nlohmann_json::nlohmann_json)
dogfs_text(sim_run scenarios/schema.json sim/run/scenario_schema.inc)

# The programs. Simulator and benchmarks are apart: who only stores files need not build them.
dogfs_library(cli         tools/dogfs/cli  LINK client net http allocator OpenSSL::Crypto CLI11::CLI11 nlohmann_json::nlohmann_json)
set_source_files_properties(tools/dogfs/cli/program.cc PROPERTIES
                            COMPILE_DEFINITIONS DOGFS_VERSION="${PROJECT_VERSION}")
dogfs_library(master_key  tools/dogfs/master_key LINK cli encryption)
dogfs_library(local_cluster tools/dogfs/local_cluster LINK cli master_key)
dogfs_library(session     tools/dogfs/session  LINK local_cluster)
dogfs_library(cluster_commands tools/dogfs/cluster_commands LINK session)
dogfs_library(keys        tools/dogfs/keys     LINK session)
dogfs_library(security    tools/dogfs/security LINK session)
dogfs_library(transfer    tools/dogfs/transfer LINK cli)
dogfs_library(files       tools/dogfs/files    LINK keys session transfer)
dogfs_library(admin       tools/dogfs/admin    LINK files health)
dogfs_library(recovery    tools/dogfs/recovery LINK session transfer nodes)
dogfs_library(server      tools/dogfs/server   LINK session recovery nodes)
dogfs_library(tool_gateway tools/gateway   LINK security server gateway tls)
dogfs_program(dogfs       tools/main       LINK cluster_commands security files admin recovery server tool_gateway)
dogfs_optional(dogfs tool_gateway DOGFS_GATEWAY)
dogfs_library(staging     tools/staging    LINK cluster_commands sim_run sim_check)
dogfs_program(dogfs-sim   tools/sim        LINK staging sim_run)
dogfs_program(dogfs-bench tools/bench      LINK cluster_commands nodes gateway)
dogfs_optimise_lightly(dogfs_cli dogfs_cli_headers dogfs_cluster_commands dogfs_local_cluster dogfs_session
                       dogfs_transfer dogfs_files dogfs_admin dogfs_recovery dogfs_server dogfs_tool_gateway
                       dogfs_master_key dogfs_keys dogfs_staging dogfs-sim)
include(tools/package/package.cmake)

if(NOT DOGFS_TESTS)
  return()
endif()
# The same program as a build of an earlier cluster version: one function is another.
dogfs_program(dogfs_previous tests/previous LINK cluster_commands security files admin recovery server)
dogfs_program(trace_hashes tests/trace_hashes LINK sim_run)
dogfs_program(dogfs_example_blocking tests/example/blocking LINK client)
dogfs_program(dogfs_example tests/example    LINK client)
dogfs_program(dogfs_capability_probe tests/security/probe LINK client sim_run)
dogfs_library(fuzz_targets tests/fuzz/targets LINK gateway sim_world)
dogfs_program(dogfs_fuzzer tests/fuzz/driver LINK fuzz_targets)
include(tools/cmake/fuzzer.cmake)

enable_testing()
dogfs_test(base_test        tests/core/base        TOGETHER LINK base)
dogfs_test(crypto_test      tests/core/crypto      LINK crypto)
dogfs_test(trust_test       tests/core/trust       TOGETHER LINK trust)
dogfs_test(raft_test        tests/core/raft        TOGETHER LINK raft)
dogfs_test(placement_test   tests/core/placement   TOGETHER LINK placement)
dogfs_test(namespace_test   tests/core/namespace   TOGETHER LINK namespace)
dogfs_test(ec_test          tests/core/ec          TOGETHER LINK ec)
dogfs_test(repair_test      tests/core/repair      TOGETHER LINK repair)
dogfs_test(http_test        tests/core/http        LINK http)
dogfs_test(s3_test          tests/core/s3          TOGETHER LINK s3)
dogfs_test(capability_test  tests/capability       LINK capability)
dogfs_test(oidc_test        tests/core/oidc        TOGETHER LINK oidc)
dogfs_test(fuzz_test        tests/fuzz             LINK fuzz_targets)
dogfs_test(env_test         tests/core/env         TOGETHER LINK env sim_world)
dogfs_test(proto_test       tests/core/proto       LINK proto proto_described)
dogfs_test(rpc_test         tests/core/rpc         LINK rpc sim_world)
dogfs_test(wal_test         tests/core/wal         LINK wal sim_world)
dogfs_test(chunk_test       tests/core/chunk       TOGETHER LINK chunk sim_world)
dogfs_test(conformance_test tests/conformance      TOGETHER LINK rpc sim_world net)
dogfs_test(sim_test         tests/sim              TOGETHER LINK sim_run)
dogfs_test(nodes_test       tests/nodes            TOGETHER LINK nodes sim_run net)
dogfs_test(map_test         tests/replicated_map   TOGETHER LINK nodes sim_world sim_check net)
dogfs_test(kill_test        tests/kill             TOGETHER LINK nodes node_client sim_world)
dogfs_test(tools_test       tests/tools            LINK files local_cluster)
dogfs_test(process_test     tests/process          TOGETHER EACH LINK base s3 nlohmann_json::nlohmann_json)
if(TARGET process_test)
  add_dependencies(process_test dogfs)
  if(DOGFS_COMPANIONS)
    add_dependencies(process_test dogfs-sim dogfs-bench)
  endif()
  target_sources(dogfs_previous PRIVATE ${PROJECT_SOURCE_DIR}/tools/main/main.cc)
  add_dependencies(process_test dogfs_previous)
  add_dependencies(process_test dogfs_example)
  target_compile_definitions(process_test PRIVATE DOGFS_PROGRAM="$<TARGET_FILE:dogfs>"
                             DOGFS_EXAMPLE="$<TARGET_FILE:dogfs_example>"
                             DOGFS_SOURCES="${PROJECT_SOURCE_DIR}"
                             DOGFS_PREVIOUS="$<TARGET_FILE:dogfs_previous>")
endif()

# Tests in Python. Those with a LABEL belong to the second tier of tools/test, to its part of that name
# (`lint`: to linters).
set(program $<TARGET_FILE:dogfs>)
dogfs_script_test(quickstart_test      tests/process/quickstart_test.py ${program})
dogfs_script_test(hosts_test           tests/process/hosts_test.py      ${program})
dogfs_script_test(matrix_test          tests/process/matrix_test.py     ${program})
dogfs_script_test(groups_test          tests/process/groups_test.py     ${program})
dogfs_script_test(encryption_test      tests/process/encryption/encryption_test.py ${program})
dogfs_script_test(formats_test         tests/formats/formats_test.py    ${program})
dogfs_script_test(secure_servers_test  tests/security/servers_test.py   ${program})
dogfs_script_test(secure_login_test    tests/security/login_test.py     ${program})
dogfs_script_test(secure_rights_test   tests/security/rights_test.py    ${program})
dogfs_script_test(capabilities_test    tests/security/capabilities_test.py ${program} $<TARGET_FILE:dogfs_capability_probe>)
dogfs_script_test(secure_wire_test     tests/security/wire_test.py      ${program})
dogfs_script_test(secure_moving_test   tests/security/moving_test.py    ${program})
dogfs_script_test(manual_test          tests/process/manual_test.py     ${program})
dogfs_script_test(rest_test            tests/gateway/rest_test.py       ${program})
dogfs_script_test(gateway_s3_test      tests/gateway/s3_test.py         ${program})
dogfs_script_test(gateway_rclone_test  tests/gateway/rclone_test.py     ${program})
dogfs_script_test(system_changes_test  tests/cmake/system_changes_test.py)
dogfs_script_test(testing_test         tests/testing/testing_test.py)
dogfs_script_test(gateway_clients_test tests/gateway/clients_test.py    ${program} LABEL outside)
dogfs_script_test(rest_outside_test    tests/gateway/rest_outside_test.py ${program} LABEL outside)
dogfs_script_test(monitoring_test      tests/gateway/monitoring_test.py ${program} LABEL outside)
dogfs_script_test(proxy_test           tests/gateway/proxy_test.py      ${program} LABEL outside)
dogfs_script_test(fairness_test        tests/gateway/fairness_test.py   ${program} LABEL outside)
dogfs_script_test(console_test         tests/gateway/console_test.py    ${program} LABEL outside)
dogfs_script_test(sso_test             tests/gateway/sso/sso_test.py    ${program} LABEL outside)
dogfs_script_test(package_test         tests/process/package_test.py    ${PROJECT_BINARY_DIR} LABEL outside)
dogfs_script_test(install_test         tests/install/install_test.py    ${program} ${PROJECT_BINARY_DIR} LABEL outside)
dogfs_script_test(lint                 tools/lint/lint.py               ${PROJECT_SOURCE_DIR} LABEL lint)
dogfs_script_test(lint_test            tests/lint/lint_test.py          LABEL lint)

# The longest first, so that none is left to run alone.
set_tests_properties(install_test package_test gateway_clients_test manual_test hosts_test
                     process_test.staging process_test.bench sim_test chunk_test PROPERTIES COST 1000)
