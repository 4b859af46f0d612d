add_library(meridian_flags INTERFACE)
target_compile_options(meridian_flags INTERFACE
  -Wall -Wextra -Wconversion -Wnon-virtual-dtor -Woverloaded-virtual -Werror -fno-omit-frame-pointer
  # A call into a library goes there without a detour: some two hundred of these make a request.
  -fno-plt
  # Messages name a source as the project does, and builds in different folders are the same.
  -ffile-prefix-map=${PROJECT_SOURCE_DIR}/=)
target_include_directories(meridian_flags INTERFACE ${PROJECT_SOURCE_DIR})
if(CMAKE_CXX_COMPILER_ID MATCHES Clang)
  target_compile_options(meridian_flags INTERFACE -Wthread-safety)
else()
  # g++ 12 takes strings that are joined by + for copies out of bounds (GCC bug 105651).
  target_compile_options(meridian_flags INTERFACE -Wno-array-bounds -Wno-restrict)
endif()
if(MERIDIAN_SANITIZE)
  # g++ 12 sees uninitialized members in the standard library's own code once sanitizers are on.
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    add_compile_options(-Wno-maybe-uninitialized)
  endif()
  add_compile_options(-fsanitize=${MERIDIAN_SANITIZE} -fno-sanitize-recover=all)
  # These checks stand at every use of a pointer. AddressSanitizer or a crash reports nearly all that they would.
  if(MERIDIAN_SANITIZE MATCHES undefined)
    add_compile_options(-fno-sanitize=null,object-size,vptr)
  endif()
  add_compile_definitions(MERIDIAN_SANITIZED)
  # lld links these large programs in a fraction of the time.
  add_link_options(-fsanitize=${MERIDIAN_SANITIZE} -fuse-ld=lld)
endif()
if(MERIDIAN_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)
  if(NOT MERIDIAN_FUZZ_COMPARISONS)
    add_compile_options(-fno-sanitize-coverage=trace-cmp,indirect-calls,stack-depth)
  endif()
endif()

# g++ spends a second of each source on headers of the standard library, so it reads them precompiled, once for each level of
# optimization. clang reads them from the sources, and so finds the source that lacks an #include.
function(meridian_precompiled name)
  cmake_parse_arguments(ARG "" "" "OPTIONS;HEADERS;LINK" ${ARGN})
  if(NOT CMAKE_CXX_COMPILER_ID STREQUAL GNU OR NOT CMAKE_UNITY_BUILD)
    return()
  endif()
  file(GENERATE OUTPUT ${CMAKE_BINARY_DIR}/${name}.cc CONTENT "")
  add_library(${name} OBJECT ${CMAKE_BINARY_DIR}/${name}.cc)
  target_link_libraries(${name} PRIVATE meridian_flags ${ARG_LINK})
  target_compile_options(${name} PRIVATE ${ARG_OPTIONS})
  target_precompile_headers(${name} PRIVATE <algorithm> <array> <atomic> <charconv> <chrono> <deque> <fstream> <functional> <map>
    <memory> <optional> <set> <span> <string> <string_view> <thread> <unordered_map> <utility> <vector> ${ARG_HEADERS})
endfunction()

function(meridian_reads_precompiled name from)
  if(TARGET ${from})
    target_precompile_headers(${name} REUSE_FROM ${from})
  endif()
endfunction()

if(MERIDIAN_SANITIZE)
  set(cold_options -O0)
  # The rooms that compute with addresses are not COLD.
  if(MERIDIAN_SANITIZE MATCHES undefined)
    list(APPEND cold_options -fno-sanitize=alignment,pointer-overflow)
  endif()
else()
  set(cold_options $<$<CONFIG:RelWithDebInfo>:-O1>)
endif()
meridian_precompiled(precompiled)
meridian_precompiled(precompiled_cold OPTIONS ${cold_options})

# meridian_module(name DIR dir LINK libs...): a static library of every source in DIR (not below it).
# COLD: what runs at the start, or for a person. Its release build takes two thirds of the time with less optimization,
# and a build with sanitizers half of it with none.
function(meridian_module name)
  cmake_parse_arguments(ARG "COLD" "DIR" "LINK;EXCLUDE" ${ARGN})
  file(GLOB sources CONFIGURE_DEPENDS ${ARG_DIR}/*.cc)
  foreach(excluded ${ARG_EXCLUDE})
    list(REMOVE_ITEM sources ${ARG_DIR}/${excluded})
  endforeach()
  if(sources)
    add_library(${name} STATIC ${sources})
    target_link_libraries(${name} PUBLIC meridian_flags ${ARG_LINK})
    if(ARG_COLD)
      # With -O1 g++ 12 takes an std::optional that is checked for one that is not.
      target_compile_options(${name} PRIVATE ${cold_options} $<$<CONFIG:RelWithDebInfo>:-Wno-maybe-uninitialized>)
      meridian_reads_precompiled(${name} precompiled_cold)
    else()
      meridian_reads_precompiled(${name} precompiled)
    endif()
  else()
    add_library(${name} INTERFACE)
    target_link_libraries(${name} INTERFACE meridian_flags ${ARG_LINK})
  endif()
endfunction()
