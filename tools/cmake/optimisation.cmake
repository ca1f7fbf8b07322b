# The levels of optimisation in a release build; batches.cmake gives each library its level. The optimiser
# takes half of the compiler's time, so only code that runs for each request or each byte gets all of it.
# The preset `server` ignores the levels, except in tests. After a change, compare `dogfs bench` and the speed
# of the simulator with the build before.

set(DOGFS_LEVEL_FULL "")
# Buffers, codecs, sockets and the client, which every request passes several times.
set(DOGFS_LEVEL_HIGH -O1 -mllvm=-inline-threshold=75 -mllvm=-inlinehint-threshold=150)
# Serves requests, but spends its time in other libraries and in the kernel.
set(DOGFS_LEVEL_MEDIUM ${DOGFS_LEVEL_HIGH})
# Runs often, but takes little of any profile: the leader's loops and the simulator's oracles.
set(DOGFS_LEVEL_LIGHT -O1 -mllvm=-inline-threshold=25 -mllvm=-inlinehint-threshold=75)
# The fast instruction selector, and no instruction scheduler. On arm64 clang itself does not use this
# selector, and small processors need the scheduler.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  foreach(level MEDIUM LIGHT)
    list(APPEND DOGFS_LEVEL_${level} -mllvm=-fast-isel -mllvm=-enable-misched=false)
  endforeach()
endif()
# Mostly waits: REST, backups and the simulator's actors. Without markers of lifetimes the frames are
# larger, and the machine code is made almost as at -O0.
# A batch of this level can have no source in DOGFS_HOT.
set(DOGFS_LEVEL_ROUGH ${DOGFS_LEVEL_LIGHT})
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 20)
  list(APPEND DOGFS_LEVEL_ROUGH "SHELL:-Xclang -disable-lifetime-markers" -mllvm=-optimize-regalloc=false
       -mllvm=-regalloc=fast)
  foreach(pass cgp lsr machine-cse machine-sink machine-licm copyprop branch-fold block-placement)
    list(APPEND DOGFS_LEVEL_ROUGH -mllvm=-disable-${pass})
  endforeach()
endif()
# Tests, and commands that read options, call other libraries and print. Clang refuses a precompiled
# header of another level only because of the macro __OPTIMIZE__.
set(DOGFS_LEVEL_NONE -O0 "SHELL:-Xclang -fno-validate-pch")

# For a source of DOGFS_HOT: the defaults of -O2, stated to override the level of its target.
set(DOGFS_HOT_OPTIONS -O2 -mllvm=-inline-threshold=225 -mllvm=-inlinehint-threshold=325
                      -mllvm=-fast-isel=false -mllvm=-enable-misched=true)
# For the unit of DOGFS_COLD: the level NONE, in the form that the options of a source take.
set(DOGFS_COLD_OPTIONS -O0 -Xclang -fno-validate-pch)
if(DOGFS_OPTIMISE_ALL)
  set(DOGFS_COLD_OPTIONS "")
endif()

# tools/campaign/build optimises by a profile, and across libraries. Counters are placed before most of
# the optimiser runs, so the counting build may skip that work. Private functions are known by the name of
# their unit without its folder, which differs between the two builds.
if(DOGFS_PROFILE)
  add_compile_options(-mllvm=-static-func-full-module-prefix=false)
endif()
if(DOGFS_PROFILE STREQUAL "count")
  add_compile_options(-fprofile-generate -mllvm=-inline-threshold=10 -mllvm=-inlinehint-threshold=10
                      -mllvm=-fast-isel)
  add_link_options(-fprofile-generate)
elseif(DOGFS_PROFILE)
  add_compile_options(-fprofile-use=${DOGFS_PROFILE} -Wno-backend-plugin -flto=thin)
  add_link_options(-flto=thin LINKER:--thinlto-jobs=all,--thinlto-cache-dir=${PROJECT_BINARY_DIR}/lto
                   LINKER:-z,keep-text-section-prefix,--emit-relocs)
endif()

function(dogfs_optimise target level)
  if(NOT DEFINED DOGFS_LEVEL_${level})
    message(FATAL_ERROR "${target} has the unknown level ${level}; see tools/cmake/optimisation.cmake")
  endif()
  set_target_properties(${target} PROPERTIES DOGFS_LEVEL ${level})
  if(DOGFS_OPTIMISE_ALL AND NOT target MATCHES "(^|_)test(_|$)")
    return()  # the lower levels only shorten the build, and a server runs for years
  elseif(NOT DOGFS_SANITIZE)
    target_compile_options(${target} PRIVATE "$<$<CONFIG:Release>:${DOGFS_LEVEL_${level}}>")
  endif()
endfunction()

# Of the copies of an inline function the linker keeps the first that it meets. So the most optimised
# libraries come first, and no slower copy replaces theirs.
function(dogfs_optimised_first_options out target)
  dogfs_needed_libraries(libraries ${target})
  get_property(in_table_order GLOBAL PROPERTY dogfs_libraries)
  foreach(library ${in_table_order})
    if(library IN_LIST libraries)
      get_target_property(level ${library} DOGFS_LEVEL)
      list(APPEND at_${level} $<TARGET_FILE:$<TARGET_NAME:${library}>>)
    endif()
  endforeach()
  # CMake drops repeated options, so the last option must differ from a user's own --pop-state.
  set(${out} LINKER:--push-state,--whole-archive ${at_FULL} ${at_HIGH} ${at_MEDIUM} ${at_LIGHT}
      ${at_ROUGH} LINKER:--no-whole-archive,--pop-state PARENT_SCOPE)
endfunction()

function(dogfs_link_optimised_first program)
  dogfs_optimised_first_options(options ${program})
  target_link_options(${program} PRIVATE ${options})
endfunction()

# The same order for every program that links this library, also in another project. CMake drops the
# options that a program has already.
function(dogfs_users_link_optimised_first library)
  dogfs_optimised_first_options(options ${library})
  target_link_options(${library} INTERFACE ${options})
endfunction()
