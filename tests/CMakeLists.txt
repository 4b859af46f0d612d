# Each folder has the unit tests of one module. `ninja unit_tests` builds all of them.
include(GoogleTest)
add_custom_target(unit_tests)
# gold links in half the time. Debian 13 has it only in an optional package.
find_program(GOLD ld.gold)
if(GOLD AND CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_BUILD_TYPE STREQUAL RelWithDebInfo AND NOT MERIDIAN_SANITIZE)
  set(test_link_options -fuse-ld=gold)
endif()

add_library(source_dir STATIC base/source_dir.cc)
target_link_libraries(source_dir PRIVATE meridian_flags)
target_compile_definitions(source_dir PRIVATE MERIDIAN_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

function(meridian_test_binary name optimized sources libraries)
  add_executable(${name} ${sources})
  target_link_libraries(${name} PRIVATE ${libraries} source_dir GTest::gmock GTest::gtest_main)
  target_link_options(${name} PRIVATE ${test_link_options})
  if(optimized AND NOT MERIDIAN_SANITIZE)
    target_compile_options(${name} PRIVATE ${cold_options})
    meridian_use_precompiled(${name} cold_headers)
  else()
    target_compile_options(${name} PRIVATE ${test_options})
    meridian_use_precompiled(${name} test_headers)
  endif()
  add_dependencies(unit_tests ${name})
  add_test(NAME ${name} COMMAND ${name})
endfunction()

# meridian_tests(name [OPTIMIZED] DIRS folders... SOURCES helpers... LINK libraries...)
# A unity build compiles the tests of all these folders as one file, into the binary `name`. Other builds make one binary for each
# folder: edge_request_test for edge/request. OPTIMIZED is for simulated disks and fleets and for whole traces, where the tests
# themselves do the work.
function(meridian_tests name)
  cmake_parse_arguments(ARG "OPTIMIZED" "" "DIRS;SOURCES;LINK" ${ARGN})
  if(ARG_SOURCES)
    file(GLOB helpers CONFIGURE_DEPENDS ${ARG_SOURCES})
  endif()
  if(CMAKE_UNITY_BUILD)
    list(TRANSFORM ARG_DIRS APPEND /*_test.cc)
    file(GLOB sources CONFIGURE_DEPENDS ${ARG_DIRS})
    list(APPEND sources ${helpers})
    list(SORT sources)
    meridian_test_binary(${name} ${ARG_OPTIMIZED} "${sources}" "${ARG_LINK}")
    return()
  endif()
  if(helpers)
    add_library(${name}_helpers STATIC ${helpers})
    target_link_libraries(${name}_helpers PUBLIC ${ARG_LINK} source_dir GTest::gmock)
    set(ARG_LINK ${name}_helpers)
  endif()
  foreach(folder ${ARG_DIRS})
    file(GLOB sources CONFIGURE_DEPENDS ${folder}/*_test.cc)
    string(MAKE_C_IDENTIFIER ${folder}_test binary)
    meridian_test_binary(${binary} ${ARG_OPTIMIZED} "${sources}" "${ARG_LINK}")
  endforeach()
endfunction()

set(edge_folders access announce body control fill fleet health limits listen peers request server sites store telemetry upgrade worker)
list(TRANSFORM edge_folders PREPEND edge/)
meridian_tests(edge_test DIRS ${edge_folders} purge tiers tiers/memcached LINK meridian_edge)
meridian_tests(control_plane_test DIRS control-plane health SOURCES control-plane/etcd_servers.cc control-plane/failing_vfs.cc
  LINK meridian_control)
meridian_tests(lib_test DIRS acme coding config dns docs geo http http/h2 live origin probe wire
  LINK meridian_acme meridian_probe meridian_http2 meridian_docs_pages meridian_origin_server)
meridian_tests(net_test DIRS base net stats upstream LINK meridian_upstream)
meridian_tests(cli_test DIRS steering control-plane/dns control-plane/cli control-plane/cli/doctor control-plane/cli/drill lab
  SOURCES lab/packets.cc LINK meridian_name_server meridian_cli meridian_lab)
meridian_tests(ssd_test OPTIMIZED DIRS ssd replay LINK meridian_replay)
meridian_tests(health_test OPTIMIZED DIRS health/simulated
  SOURCES health/simulated/*world.cc health/simulated/failover/*.cc sim/etcd.cc sim/network.cc sim/world.cc
  LINK meridian_leader meridian_name_server)
# These tests read the sources and run none of them, so a sanitizer has nothing to find.
if(NOT MERIDIAN_SANITIZE)
  meridian_tests(tidy_test DIRS tidy LINK meridian_flags)
endif()
# A simulated fleet has a main() of its own, which replays a seed. Only `tests/run --all` needs it.
file(GLOB sim_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/sim/*.cc)
add_executable(sim_test ${sim_sources})
target_link_libraries(sim_test PRIVATE meridian_control meridian_edge source_dir GTest::gtest)
target_compile_options(sim_test PRIVATE ${cold_options})
meridian_use_precompiled(sim_test cold_headers)
add_test(NAME sim_test COMMAND sim_test)

add_subdirectory(fuzz)
