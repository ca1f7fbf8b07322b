# Precompiled headers. A family is a row with a precompiled.h, and a target takes the header of the
# first family that it links.
#
# Some families hold headers that often change, such as client.h. An edit of such a header rebuilds the
# whole family, so DOGFS_INCREMENTAL precompiles only base, the seam and third parties.
if(DOGFS_INCREMENTAL)
  set(DOGFS_FAMILIES cli env base)
else()
  set(DOGFS_FAMILIES cli sim_run node_client env namespace_api base)
endif()

function(dogfs_family_header out family)
  get_property(folder GLOBAL PROPERTY dogfs_folder_of_${family})
  set(${out} "\"${folder}/precompiled.h\"" PARENT_SCOPE)
  if(DOGFS_INCREMENTAL AND family STREQUAL "cli")
    set(${out} <filesystem> <thread> <CLI/CLI.hpp> <nlohmann/json.hpp> "\"core/env/precompiled.h\""
        PARENT_SCOPE)
  endif()
endfunction()

# The library HEADER_code: the functions that a precompiled header defines (all of CLI11, for one),
# compiled once instead of in each unit that uses them. Clang calls this a module's code.
function(dogfs_precompile_code header level)
  if(DOGFS_SANITIZE)
    return()
  endif()
  target_compile_options(${header} PRIVATE "SHELL:-Xclang -fmodules-codegen")
  set(file ${PROJECT_BINARY_DIR}/CMakeFiles/${header}.dir/cmake_pch.hxx.pch)
  # As a source Ninja knows it by another path than as a result, so it is named twice.
  set_source_files_properties(${file} PROPERTIES GENERATED ON LANGUAGE CXX OBJECT_DEPENDS ${file})
  add_library(${header}_code STATIC EXCLUDE_FROM_ALL ${file})
  add_dependencies(${header}_code ${header})
  # CMake says that it is C++, Clang has to see by the file's name that it is compiled already. Its
  # cache can't read it.
  target_compile_options(${header}_code PRIVATE "SHELL:-x none" -ffunction-sections -fdata-sections
                         -Wno-unused-command-line-argument)
  set_target_properties(${header}_code PROPERTIES CXX_COMPILER_LAUNCHER "")
  dogfs_optimise(${header}_code ${level})
  # Some functions that no program calls refer to functions that the program does not link.
  target_link_options(${header}_code INTERFACE LINKER:--gc-sections)
endfunction()

# dogfs_make_header(header [CODE level] FROM HEADER ...): unless it exists.
function(dogfs_make_header header)
  cmake_parse_arguments(arg "" "CODE" "FROM" ${ARGN})
  if(NOT TARGET ${header})
    dogfs_header_target(${header} ${arg_FROM})
    foreach(package fmt::fmt asio protobuf::libprotobuf-lite nlohmann_json::nlohmann_json CLI11::CLI11)
      target_link_libraries(${header} PRIVATE $<TARGET_NAME_IF_EXISTS:${package}>)
    endforeach()
    if(arg_CODE)
      dogfs_precompile_code(${header} ${arg_CODE})
    endif()
  endif()
endfunction()

function(dogfs_use_header target header)
  target_precompile_headers(${target} REUSE_FROM ${header})
  if(TARGET ${header}_code)
    target_link_libraries(${target} PUBLIC ${header}_code)
  endif()
endfunction()

function(dogfs_family_of out target)
  dogfs_needed_libraries(libraries ${target})
  foreach(family ${ARGN})
    dogfs_targets_of(library ${family})
    if(library IN_LIST libraries)
      set(${out} ${family} PARENT_SCOPE)
      return()
    endif()
  endforeach()
endfunction()

function(dogfs_make_family family)
  dogfs_family_header(headers ${family})
  if(family STREQUAL "cli")
    list(APPEND headers CODE LIGHT)
  endif()
  dogfs_make_header(precompiled_${family} FROM ${headers})
endfunction()

function(dogfs_precompile target)
  dogfs_family_of(family ${target} ${DOGFS_FAMILIES})
  dogfs_make_family(${family})
  dogfs_use_header(${target} precompiled_${family})
endfunction()

# Ninja starts commands in the order of their targets. Started last, the code of this header would be
# compiled while the other processors idle.
if(DOGFS_PROGRAMS)
  set_property(GLOBAL PROPERTY dogfs_folder_of_cli tools/dogfs/cli)
  dogfs_make_family(cli)
endif()

# Tests have headers of their own, with RapidCheck and with unoptimised code.
function(dogfs_precompile_test target)
  if(DOGFS_INCREMENTAL)
    dogfs_family_of(family ${target} env base)
    dogfs_family_header(headers ${family})
    list(APPEND headers <rapidcheck.h>)
  else()
    dogfs_family_of(family ${target} sim_run env base)
    set(of_sim_run tests/precompiled_cluster.h)
    set(of_env tests/precompiled_asio.h)
    set(of_base tests/precompiled.h)
    set(headers "\"${of_${family}}\"")
  endif()
  dogfs_make_header(precompiled_test_${family} CODE NONE FROM ${headers})
  dogfs_use_header(${target} precompiled_test_${family})
  target_link_libraries(precompiled_test_${family} PRIVATE rapidcheck)
endfunction()
