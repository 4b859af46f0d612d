# Programs written in C++ for bench/; the runner that drives them is bench/run.
add_library(bench_figures STATIC figures.cc)
target_link_libraries(bench_figures PUBLIC meridian_flags)
if(benchmark_FOUND)
  file(GLOB microbenchmarks CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_bench.cc)
endif()
foreach(source ${microbenchmarks})
  get_filename_component(name ${source} NAME_WE)
  add_executable(${name} ${source})
  target_link_libraries(${name} PRIVATE bench_figures meridian_edge meridian_wire benchmark::benchmark)
endforeach()
# The parser beside llhttp, where Debian's copy of it is there.
if(TARGET llhttp AND TARGET parse_bench)
  target_link_libraries(parse_bench PRIVATE llhttp)
  target_compile_definitions(parse_bench PRIVATE MERIDIAN_HAS_LLHTTP)
endif()

# What bench/run measures against, and what makes its load. None of it uses lib/.
add_library(bench_loopback STATIC limit/loopback.cc)
target_link_libraries(bench_loopback PUBLIC meridian_flags)
foreach(name bare_epoll bare_h2 bare_proxy bare_tls bare_uring)
  add_executable(${name} limit/${name}.cc)
  target_link_libraries(${name} PRIVATE bench_loopback)
endforeach()
target_link_libraries(bare_tls PRIVATE OpenSSL::SSL)
target_link_libraries(bare_h2 PRIVATE OpenSSL::SSL PkgConfig::NGHTTP2)
add_executable(bench_origin load/bench_origin.cc)
target_link_libraries(bench_origin PRIVATE bench_loopback ZLIB::ZLIB)
add_executable(bench_load load/bench_load.cc load/client.cc load/schedule.cc)
target_link_libraries(bench_load PRIVATE bench_loopback OpenSSL::SSL)
# Loaded into an edge, it measures the turns of its event loops.
add_library(turn_probe MODULE probe/turn_probe.cc)
target_link_libraries(turn_probe PRIVATE meridian_flags ${CMAKE_DL_LIBS})
set_target_properties(turn_probe PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})

# Edges that follow a control plane, for bench/purge: real clients, so these use lib/.
add_executable(bench_fleet fleet/main.cc fleet/ledger.cc fleet/edges.cc fleet/purger.cc)
target_link_libraries(bench_fleet PRIVATE bench_loopback meridian_http meridian_wire)
# The same with certificates and reports, for bench/console.
add_executable(bench_joined fleet/joined.cc fleet/ledger.cc fleet/edges.cc)
target_link_libraries(bench_joined PRIVATE bench_loopback meridian_http meridian_wire)
add_custom_target(bench_programs DEPENDS bare_epoll bare_h2 bare_proxy bare_tls bare_uring bench_origin bench_load bench_fleet bench_joined turn_probe)
