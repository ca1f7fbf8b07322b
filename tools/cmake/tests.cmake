# The rows of tests in CMakeLists.txt.

enable_testing()

add_library(test_main STATIC tests/main.cc)
dogfs_optimise(test_main LIGHT)

# Tests of real servers start through this launcher, which gives each a network namespace of its own.
set(DOGFS_OWN_NETWORK python3 ${PROJECT_SOURCE_DIR}/tools/testing/own_network.py)

# dogfs_add_test(name COMMAND ...): its launcher records its CPU time for tools/test.
function(dogfs_add_test name)
  add_test(NAME ${name} COMMAND python3 -S ${PROJECT_SOURCE_DIR}/tools/testing/timed.py ${name} ${ARGN})
endfunction()

# The first half has the cases of every second source, and the other half has all other cases.
function(dogfs_test_in_halves name)
  set(sources ${ARGN})
  set(patterns "")
  while(sources)
    list(POP_FRONT sources first second)
    list(APPEND patterns "*${first}")
  endwhile()
  list(JOIN patterns , patterns)
  dogfs_add_test(${name} $<TARGET_FILE:${name}> --source-file=${patterns})
  dogfs_add_test(${name}.rest $<TARGET_FILE:${name}> --source-file-exclude=${patterns})
  set_tests_properties(${name} ${name}.rest PROPERTIES LABELS "unit;long" COST 1000
                       WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
endfunction()

# dogfs_test: one doctest program per folder of tests/, run by ctest under its own name. What it
# tests is optimised as the build says; its own sources are not.
# EACH: ctest runs the cases of each file apart, for they wait more than they work: NAME.FILE.
# LONG: the test is in the second tier of tools/test. ctest runs it in two halves, NAME and NAME.rest.
# DOGFS_ONLY_HEADERS_FOR_name: libraries of the row that the test does not link, and does not wait for.
function(dogfs_test name folder)
  cmake_parse_arguments(arg "EACH;LONG" "" "LINK" ${ARGN})
  list(REMOVE_ITEM arg_LINK "" ${DOGFS_ONLY_HEADERS_FOR_${name}})
  dogfs_sources(sources ${folder})
  add_executable(${name})
  dogfs_compile_together(${name} ${sources})
  dogfs_link(${name} PRIVATE ${arg_LINK} rapidcheck test_main allocator)
  dogfs_optimise(${name} NONE)
  dogfs_link_optimised_first(${name})
  dogfs_precompile_test(${name})
  if(arg_LONG)
    dogfs_test_in_halves(${name} ${sources})
    set(sources)
  elseif(NOT arg_EACH)
    set(sources)
    dogfs_add_test(${name} $<TARGET_FILE:${name}>)
    set_tests_properties(${name} PROPERTIES LABELS unit WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  endif()
  foreach(file ${sources})
    if(file MATCHES "([^/]+)_test[.]cc$")
      set(test ${name}.${CMAKE_MATCH_1})
      dogfs_add_test(${test} ${DOGFS_OWN_NETWORK} $<TARGET_FILE:${name}>
                     --source-file=*/${CMAKE_MATCH_1}_test.cc)
      set_tests_properties(${test} PROPERTIES WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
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
  dogfs_add_test(${name} ${command})
  if(arg_LABEL)
    set_tests_properties(${name} PROPERTIES LABELS ${arg_LABEL})
  endif()
endfunction()
