# What the build makes of the catalogue of mutants (sim/mutants/README.md): a table for every build of
# the simulator, and edited copies of the product for DOGFS_MUTANTS. Both are written when the build is
# configured, and only where their text changes.

function(dogfs_run_catalogue)
  set(script ${PROJECT_SOURCE_DIR}/tools/lint/mutant_catalogue.py)
  file(GLOB areas CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/sim/mutants/[a-zA-Z]*.toml)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${areas} ${script})
  if(NOT DOGFS_PYTHON)
    message(FATAL_ERROR "The simulator's build needs Python 3.11; run tools/install_packages --build")
  endif()
  execute_process(COMMAND ${DOGFS_PYTHON} -B ${script} ${PROJECT_SOURCE_DIR} ${ARGN} RESULT_VARIABLE status)
  if(NOT status EQUAL 0)
    message(FATAL_ERROR "The catalogue in sim/mutants cannot be used; the lines above say why")
  endif()
endfunction()

# An edit that no longer matches does not stop this, so the release builds while the catalogue is mended.
function(dogfs_mutant_table library table)
  dogfs_run_catalogue(--table ${PROJECT_BINARY_DIR}/generated/${table})
  dogfs_targets_of(target ${library})
  target_include_directories(${target} SYSTEM PRIVATE ${PROJECT_BINARY_DIR}/generated)
endfunction()

# The files that the compiler reads for these sources. A unit finds them through the include path.
function(dogfs_compiled_files out)
  set(files ${ARGN})
  if(DOGFS_MUTANTS)
    list(TRANSFORM files PREPEND ${PROJECT_BINARY_DIR}/edited/ REGEX "^(core|nodes|net)/")
  endif()
  set(${out} "${files}" PARENT_SCOPE)
endfunction()

# Files without an edit are copied, too. Otherwise a file's first copy would hide its original, which
# neither Ninja nor ccache notices.
if(DOGFS_MUTANTS)
  file(GLOB_RECURSE originals CONFIGURE_DEPENDS core/*.h core/*.cc core/*.def nodes/*.h nodes/*.cc
       nodes/*.def net/*.h net/*.cc net/*.def)
  list(FILTER originals EXCLUDE REGEX "/[.][^/]*$")  # an editor's lock is a link to nothing
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${originals})
  dogfs_run_catalogue(--copies ${PROJECT_BINARY_DIR}/edited)
  include_directories(BEFORE ${PROJECT_BINARY_DIR}/edited)
  add_compile_definitions(DOGFS_MUTANTS)
  add_compile_options(-Wno-misleading-indentation)  # a replacement begins in the first column
endif()
