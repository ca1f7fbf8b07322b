# dogfs_library(name folder LINK ...): all sources of one folder and those below it.
# A folder that has no sources yet makes an empty library, so that the table above is always whole.
# The files of a target are compiled in batches (dogfs_compile_together).
# They share the precompiled header of a library that they link (DOGFS_PRECOMPILED).

# The sources of a folder and those below it, but for folders that are a library in a row above.
function(dogfs_sources out folder)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/${folder}/*.cc)
  get_property(taken GLOBAL PROPERTY dogfs_folders)
  foreach(other ${taken})
    if(other MATCHES "^${folder}/")
      list(FILTER sources EXCLUDE REGEX "^${PROJECT_SOURCE_DIR}/${other}/")
    endif()
  endforeach()
  set_property(GLOBAL APPEND PROPERTY dogfs_folders ${folder})
  set(${out} ${sources} PARENT_SCOPE)
endfunction()

function(dogfs_link target scope)
  foreach(dependency ${ARGN})
    if(TARGET dogfs_${dependency})
      target_link_libraries(${target} ${scope} dogfs_${dependency})
    else()
      target_link_libraries(${target} ${scope} ${dependency})
    endif()
  endforeach()
endfunction()

# Whether a target is this library, or links it by any way.
function(dogfs_sees out target library)
  get_target_property(reach ${target} LINK_LIBRARIES)
  list(PREPEND reach ${target})
  set(${out} OFF PARENT_SCOPE)
  set(visited "")
  while(reach)
    list(POP_FRONT reach next)
    if(next IN_LIST visited)
      continue()
    endif()
    list(APPEND visited ${next})
    if(next STREQUAL "dogfs_${library}")
      set(${out} ON PARENT_SCOPE)
      return()
    endif()
    if(TARGET ${next} AND next MATCHES "^dogfs_")
      get_target_property(more ${next} INTERFACE_LINK_LIBRARIES)
      if(more)
        list(APPEND reach ${more})
      endif()
    endif()
  endwhile()
endfunction()

# What a precompiled header defines (all of CLI11, for one) is compiled once, with the header, not in
# each file that uses it: a third of the time such a file takes. Clang calls this a module's code.
# Called before the target is made: Ninja starts files in the order of their targets, and this one
# takes long.
function(dogfs_precompile_code target)
  if(DOGFS_SANITIZE OR NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    return()
  endif()
  set(header ${PROJECT_BINARY_DIR}/CMakeFiles/${target}.dir/cmake_pch.hxx.pch)
  # As a source Ninja knows it by another path than as a result, so it is named twice.
  set_source_files_properties(${header} PROPERTIES GENERATED ON LANGUAGE CXX OBJECT_DEPENDS ${header})
  add_library(${target}_headers STATIC ${header})
  # CMake says that it is C++, Clang has to see by the file's name that it is compiled already. Its
  # cache can't read it.
  target_compile_options(${target}_headers PRIVATE "SHELL:-x none" -ffunction-sections
                         -Wno-unused-command-line-argument ${ARGN})
  set_target_properties(${target}_headers PROPERTIES CXX_COMPILER_LAUNCHER "")
endfunction()

function(dogfs_use_precompiled_code target)
  if(TARGET ${target}_headers)
    target_compile_options(${target} PRIVATE $<$<COMPILE_LANGUAGE:CXX>:SHELL:-Xclang\ -fmodules-codegen>)
    target_link_libraries(${target} INTERFACE ${target}_headers)  # it is made after the target's header
    # Of what no program calls some is nowhere defined.
    target_link_options(${target} INTERFACE LINKER:--gc-sections)
  endif()
endfunction()

# The libraries that have a precompiled.h. A target takes the first of them that it sees.
#
# Some of these hold headers that often change: client.h, commands.h, queries.h. An edit of such a header
# would rebuild every file that shares the precompiled header, so DOGFS_INCREMENTAL precompiles only base,
# the seam and third parties.
if(DOGFS_INCREMENTAL)
  set(DOGFS_PRECOMPILED cli env base)
else()
  set(DOGFS_PRECOMPILED cli transport env namespace_api base)
endif()

function(dogfs_precompile target folder)
  foreach(library ${DOGFS_PRECOMPILED})
    dogfs_sees(seen ${target} ${library})
    if(target STREQUAL "dogfs_${library}")
      set(headers ${PROJECT_SOURCE_DIR}/${folder}/precompiled.h)
      if(DOGFS_INCREMENTAL AND library STREQUAL "cli")
        set(headers <filesystem> <thread> <CLI/CLI.hpp> <nlohmann/json.hpp>
                    ${PROJECT_SOURCE_DIR}/core/env/precompiled.h)
      endif()
      target_precompile_headers(${target} PRIVATE ${headers})
      dogfs_use_precompiled_code(${target})
      return()
    elseif(seen)
      target_precompile_headers(${target} REUSE_FROM dogfs_${library})
      return()
    endif()
  endforeach()
endfunction()

# What all tests share: main() and a precompiled header, with Asio or without. Tests are not optimised,
# which halves their compile time, and a precompiled header serves one level of optimisation only.
function(dogfs_test_frame out target)
  dogfs_sees(asio ${target} env)
  set(frame dogfs_test_frame)
  set(headers ${PROJECT_SOURCE_DIR}/tests/precompiled.h)
  set(stable core/base/precompiled.h)
  if(asio)
    set(frame dogfs_test_frame_asio)
    set(headers ${PROJECT_SOURCE_DIR}/tests/precompiled_asio.h)
    set(stable core/env/precompiled.h)
  endif()
  if(DOGFS_INCREMENTAL)
    set(headers ${PROJECT_SOURCE_DIR}/${stable} <rapidcheck.h>)
  endif()
  set(${out} ${frame} PARENT_SCOPE)
  if(TARGET ${frame})
    return()
  endif()
  dogfs_precompile_code(${frame} -O0)
  add_library(${frame} STATIC ${PROJECT_SOURCE_DIR}/tests/main.cc)
  target_include_directories(${frame} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${frame} PRIVATE rapidcheck fmt::fmt)
  if(asio)
    target_link_libraries(${frame} PRIVATE asio)
  endif()
  target_compile_options(${frame} PRIVATE -O0)
  target_precompile_headers(${frame} PRIVATE ${headers})
  dogfs_use_precompiled_code(${frame})
endfunction()

include(tools/cmake/compiled_alone.cmake)

# Compiles the files of a target as one batch, but for the folders of DOGFS_OWN_BATCH. The compiler spends
# most of its time on templates that the files have in common, and does that once for each batch. A new
# file changes only the batch of its folder, so the compiler's cache keeps all others.
function(dogfs_compile_together target)
  if(DOGFS_INCREMENTAL)
    return()
  endif()
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
  get_target_property(sources ${target} SOURCES)
  foreach(file ${sources})
    file(RELATIVE_PATH name ${PROJECT_SOURCE_DIR} ${file})
    if(name IN_LIST DOGFS_ALONE OR NOT name MATCHES "[.]cc$")
      continue()
    endif()
    set(batch main)
    foreach(folder ${DOGFS_OWN_BATCH})
      if(name MATCHES "^${folder}/")
        cmake_path(GET folder FILENAME batch)
      endif()
    endforeach()
    if(name IN_LIST DOGFS_SECOND_BATCH)
      set(batch second)
    endif()
    list(LENGTH files_of_${batch} index)
    list(APPEND files_of_${batch} ${file})
    math(EXPR piece "${index} / ${DOGFS_BATCH}")
    set_source_files_properties(${file} PROPERTIES UNITY_GROUP ${batch}_${piece})
  endforeach()
endfunction()

function(dogfs_library name folder)
  cmake_parse_arguments(arg "" "" "LINK" ${ARGN})
  dogfs_sources(sources ${folder})
  if(sources)
    if(name STREQUAL "cli")
      dogfs_precompile_code(dogfs_cli)
    endif()
    add_library(dogfs_${name} STATIC ${sources})
    target_include_directories(dogfs_${name} PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}>)
    dogfs_link(dogfs_${name} PUBLIC ${arg_LINK})
    dogfs_precompile(dogfs_${name} ${folder})
    dogfs_compile_together(dogfs_${name})
  else()
    add_library(dogfs_${name} INTERFACE)
    target_include_directories(dogfs_${name} INTERFACE $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}>)
    dogfs_link(dogfs_${name} INTERFACE ${arg_LINK})
  endif()
endfunction()

# dogfs_text: the text of a file as a string literal, which sources of the library include.
function(dogfs_text name file literal)
  file(READ ${PROJECT_SOURCE_DIR}/${file} text)
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/generated/${literal} @ONLY
       CONTENT "R\"text(@text@)text\"\n")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/${file})
  target_include_directories(dogfs_${name} SYSTEM PRIVATE ${PROJECT_BINARY_DIR}/generated)
endfunction()

# dogfs_texts: the same for all files below a folder, as a list of {"name", "text"} initializers.
function(dogfs_texts name folder list)
  file(GLOB_RECURSE files CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}/${folder}
       ${PROJECT_SOURCE_DIR}/${folder}/[a-z]*[a-z])
  set(rows "")
  foreach(file_name ${files})
    dogfs_text(${name} ${folder}/${file_name} ${folder}/${file_name}.inc)
    string(APPEND rows "{\"${file_name}\",\n#include \"${folder}/${file_name}.inc\"\n},\n")
  endforeach()
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/generated/${list} @ONLY CONTENT "@rows@")
endfunction()

# dogfs_schemas: a library of what protoc makes of schemas (lite runtime). Generated headers are
# included as "core/proto/NAME.pb.h".
function(dogfs_schemas name)
  cmake_parse_arguments(arg "" "" "LINK" ${ARGN})
  file(GLOB all CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/core/proto/*.proto)
  file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/generated)
  set(generated)
  foreach(schema ${arg_UNPARSED_ARGUMENTS})
    string(REGEX REPLACE "[.]proto$" "" base ${PROJECT_BINARY_DIR}/generated/${schema})
    add_custom_command(OUTPUT ${base}.pb.cc ${base}.pb.h
      COMMAND protobuf::protoc --proto_path=${PROJECT_SOURCE_DIR}
              --cpp_out=lite:${PROJECT_BINARY_DIR}/generated ${PROJECT_SOURCE_DIR}/${schema}
      DEPENDS ${all} ${Protobuf_PROTOC_EXECUTABLE})
    list(APPEND generated ${base}.pb.cc ${base}.pb.h)
  endforeach()
  add_library(dogfs_${name} STATIC ${generated})
  target_compile_options(dogfs_${name} PRIVATE -w)
  dogfs_compile_together(dogfs_${name})
  target_include_directories(dogfs_${name} SYSTEM PUBLIC
                             $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/generated>)
  dogfs_link(dogfs_${name} PUBLIC protobuf::libprotobuf-lite ${arg_LINK})
endfunction()

# Messages of these are described by the types that carry them (core/proto/wire_writer.h). Only tests
# need what protoc makes of them: the library proto_described.
set(DOGFS_DESCRIBED core/proto/namespace.proto core/proto/namespace_replies.proto
                    core/proto/namespace_queries.proto)

# dogfs_protocol: a library with the other *.proto files of the folder compiled in.
function(dogfs_protocol name folder)
  cmake_parse_arguments(arg "" "" "LINK" ${ARGN})
  file(GLOB schemas CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}
       ${PROJECT_SOURCE_DIR}/${folder}/*.proto)
  list(REMOVE_ITEM schemas ${DOGFS_DESCRIBED})
  dogfs_schemas(${name}_generated ${schemas})
  dogfs_schemas(${name}_described ${DOGFS_DESCRIBED} LINK ${name}_generated)
  set_target_properties(dogfs_${name}_described PROPERTIES EXCLUDE_FROM_ALL ON)
  dogfs_library(${name} ${folder} LINK ${name}_generated ${arg_LINK})
endfunction()

function(dogfs_program name folder)
  cmake_parse_arguments(arg "" "" "LINK" ${ARGN})
  dogfs_sources(sources ${folder})
  if(NOT sources)
    return()
  endif()
  add_executable(${name} ${sources})
  dogfs_compile_together(${name})
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
  dogfs_link(${name} PRIVATE ${arg_LINK})
  dogfs_sees(command_line ${name} cli)
  if(command_line OR "sim_run" IN_LIST arg_LINK)
    dogfs_precompile(${name} ${folder})
  endif()
endfunction()

# dogfs_optional: the program has this library of its row only if the option is on; its sources see the
# option as a macro.
function(dogfs_optional program library option)
  if(${option})
    target_compile_definitions(${program} PRIVATE ${option})
  else()
    get_target_property(libraries ${program} LINK_LIBRARIES)
    list(REMOVE_ITEM libraries dogfs_${library})
    set_target_properties(${program} PROPERTIES LINK_LIBRARIES "${libraries}")
  endif()
endfunction()

# Tests of real servers start through this launcher, which gives each a network namespace of its own.
set(DOGFS_OWN_NETWORK python3 ${PROJECT_SOURCE_DIR}/tools/testing/own_network.py)

# dogfs_test: one doctest program per folder of tests/, run by ctest under its own name. What it
# tests is optimised as the build says; its own sources are not. TOGETHER: several files are compiled at
# a time. EACH: ctest runs the cases of each file apart, for they wait more than they work: NAME.FILE.
function(dogfs_test name folder)
  cmake_parse_arguments(arg "TOGETHER;EACH" "" "LINK" ${ARGN})
  dogfs_sources(sources ${folder})
  if(NOT sources)
    return()
  endif()
  add_executable(${name} ${sources})
  if(arg_TOGETHER)
    dogfs_compile_together(${name})
  endif()
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
  dogfs_link(${name} PRIVATE ${arg_LINK} rapidcheck)
  target_compile_options(${name} PRIVATE -O0)
  dogfs_test_frame(frame ${name})
  target_link_libraries(${name} PRIVATE ${frame})
  target_precompile_headers(${name} REUSE_FROM ${frame})
  if(NOT arg_EACH)
    set(sources)
    add_test(NAME ${name} COMMAND ${name} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
    set_tests_properties(${name} PROPERTIES LABELS unit)
  endif()
  foreach(file ${sources})
    if(file MATCHES "([^/]+)_test[.]cc$")
      add_test(NAME ${name}.${CMAKE_MATCH_1}
               COMMAND ${DOGFS_OWN_NETWORK} $<TARGET_FILE:${name}> --source-file=*/${CMAKE_MATCH_1}_test.cc
               WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
    endif()
  endforeach()
endfunction()

# dogfs_script_test(name script ARGUMENT ... [LABEL label] [NO_LAUNCHER]): a test in Python. With -v,
# unittest says why it skips a case, which tools/test passes on. NO_LAUNCHER: the test starts in the
# machine's network, mostly to install packages, and enters a namespace itself before it starts servers.
function(dogfs_script_test name script)
  cmake_parse_arguments(arg "NO_LAUNCHER" "LABEL" "" ${ARGN})
  set(command python3 ${PROJECT_SOURCE_DIR}/${script} ${arg_UNPARSED_ARGUMENTS} -v)
  if(NOT arg_NO_LAUNCHER)
    list(PREPEND command ${DOGFS_OWN_NETWORK})
  endif()
  add_test(NAME ${name} COMMAND ${command})
  if(arg_LABEL)
    set_tests_properties(${name} PROPERTIES LABELS ${arg_LABEL})
  endif()
endfunction()
