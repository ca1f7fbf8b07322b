# Run by CPack before it packs: the tuned programs and libraries of CPACK_DOGFS_TUNED take the place
# of those that it has installed.

find_program(STRIP_PROGRAM NAMES llvm-strip-19 strip REQUIRED)  # GNU strip ruins a tuned program
file(GLOB_RECURSE installed LIST_DIRECTORIES false ${CPACK_TEMPORARY_DIRECTORY}/*)
foreach(file ${installed})
  cmake_path(GET file FILENAME name)
  if(file MATCHES "/usr/(bin|libexec|lib)/" AND name MATCHES "^(lib)?dogfs(-sim)?([.]so[.]1)?$")
    execute_process(COMMAND ${STRIP_PROGRAM} -o ${file} ${CPACK_DOGFS_TUNED}/${name}
                    COMMAND_ERROR_IS_FATAL ANY)
    if(name MATCHES "^lib")  # as Debian's policy has it
      file(CHMOD ${file} PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
    endif()
  endif()
endforeach()
