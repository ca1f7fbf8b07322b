# A project of somebody else's that uses the client library: installed (find_package), or taken in as
# sources (FetchContent), when DOGFS_REPOSITORY names them.
cmake_minimum_required(VERSION 3.25)
project(dogfs_user LANGUAGES C CXX)

if(DOGFS_REPOSITORY)
  include(FetchContent)
  FetchContent_Declare(dogfs GIT_REPOSITORY ${DOGFS_REPOSITORY} GIT_TAG ${DOGFS_COMMIT})
  FetchContent_MakeAvailable(dogfs)
else()
  find_package(dogfs REQUIRED)
endif()

set(CMAKE_CXX_STANDARD 17)
add_executable(plain ${CMAKE_CURRENT_SOURCE_DIR}/../example/blocking/example.cc)
target_link_libraries(plain dogfs::client)

if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  add_executable(coroutines ${CMAKE_CURRENT_SOURCE_DIR}/../example/example.cc)
  set_target_properties(coroutines PROPERTIES CXX_STANDARD 23)
  target_link_libraries(coroutines dogfs::client)
endif()

if(DOGFS_WITH_SIM)
  find_package(dogfs REQUIRED COMPONENTS sim)
  find_package(rapidcheck REQUIRED)
  add_executable(orders_test ${CMAKE_CURRENT_SOURCE_DIR}/../example/sim/example.cc)
  target_link_libraries(orders_test dogfs::sim rapidcheck)
endif()
