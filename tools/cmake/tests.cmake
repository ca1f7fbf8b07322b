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

# dogfs_unit_test(name program labels OPTION ...): the cases that doctest's options select.
function(dogfs_unit_test name program labels)
  dogfs_add_test(${name} $<TARGET_FILE:${program}> ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS "${labels}" WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
endfunction()

# dogfs_test_in_halves(name labels sources OPTION ...): the first half has the cases of every second
# source, and the other half has all other cases.
function(dogfs_test_in_halves name labels sources)
  set(patterns "")
  while(sources)
    list(POP_FRONT sources first second)
    list(APPEND patterns "*${first}")
  endwhile()
  list(JOIN patterns , patterns)
  dogfs_unit_test(${name} ${name} "${labels}" --source-file=${patterns} ${ARGN})
  dogfs_unit_test(${name}.rest ${name} "${labels}" --source-file-exclude=${patterns} ${ARGN})
endfunction()

# dogfs_test: one doctest program per folder of tests/, run by ctest under its own name. What it
# tests is optimised as the build says; its own sources are not.
# EACH: ctest runs the cases of each file apart, for they wait more than they work: NAME.FILE.
# LONG: the test is in the second tier of tools/test. ctest runs it in two halves, NAME and NAME.rest.
# DOGFS_WITH_SLOW_CASES: ctest runs these tests in halves too, and their cases of doctest's suite "slow"
# as NAME.slow, which tools/test --quick leaves out.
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
    dogfs_test_in_halves(${name} "unit;long" "${sources}")
    set_tests_properties(${name} ${name}.rest PROPERTIES COST 1000)
  elseif(name IN_LIST DOGFS_WITH_SLOW_CASES)
    dogfs_test_in_halves(${name} unit "${sources}" --test-suite-exclude=slow)
    dogfs_unit_test(${name}.slow ${name} "unit;slow" --test-suite=slow)
    set_tests_properties(${name}.slow PROPERTIES COST 1000)
  elseif(NOT arg_EACH)
    dogfs_unit_test(${name} ${name} unit)
  endif()
  if(NOT arg_EACH)
    return()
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
