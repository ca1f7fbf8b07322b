# A build notices system headers, libraries and compilers that were replaced, whatever their file times
# (system_changes.py says how).
#
# Ninja decides what is out of date before it runs the first command, except for the commands that
# build.ninja itself depends on: after those it looks at every file again. So the check is one of them.
# It touches its output only when CMake has to look for the packages again.

find_program(DOGFS_PYTHON python3)
if(NOT CMAKE_GENERATOR STREQUAL "Ninja" OR NOT DOGFS_PYTHON)
  message(STATUS "DogFS: without Ninja and python3, clean this build after an update of the system")
  return()
endif()

block()
  set(folder ${PROJECT_BINARY_DIR}/system)
  if(NOT EXISTS ${folder}/packages.stamp)
    file(WRITE ${folder}/packages.stamp "")
  endif()

  # What every program is linked by and with, though no link line names it.
  set(linking ${LLD_PROGRAM} ${CMAKE_LINKER})
  foreach(directory ${CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES})
    list(APPEND linking ${directory}/Scrt1.o ${directory}/libc_nonshared.a)
    foreach(library ${CMAKE_CXX_IMPLICIT_LINK_LIBRARIES})
      list(APPEND linking ${directory}/lib${library}.so ${directory}/lib${library}.a)
    endforeach()
  endforeach()
  list(REMOVE_DUPLICATES linking)
  list(FILTER linking INCLUDE REGEX "^/")

  add_custom_command(OUTPUT ${folder}/always COMMENT "")
  set_source_files_properties(${folder}/always PROPERTIES SYMBOLIC ON)
  add_custom_command(OUTPUT ${folder}/packages.stamp
    COMMAND ${DOGFS_PYTHON} ${CMAKE_CURRENT_LIST_DIR}/system_changes.py
            --source ${CMAKE_SOURCE_DIR} --build ${CMAKE_BINARY_DIR} --project ${PROJECT_BINARY_DIR}
            --compiler ${CMAKE_CXX_COMPILER} --linking ${linking}
    DEPENDS ${folder}/always
    COMMENT "Checking system headers, libraries and compiler" VERBATIM)
  add_custom_target(dogfs_system_changes DEPENDS ${folder}/packages.stamp)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${folder}/packages.stamp)
endblock()
