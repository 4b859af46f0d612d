meridian_module(meridian_upstream DIR ${CMAKE_CURRENT_SOURCE_DIR}/upstream LINK meridian_http2 meridian_stats)
meridian_module(meridian_origin_server COLD DIR ${CMAKE_CURRENT_SOURCE_DIR}/server EXCLUDE main.cc
  LINK meridian_http meridian_stats meridian_config CLI11::CLI11 nlohmann_json::nlohmann_json)
target_compile_definitions(meridian_origin_server PRIVATE MERIDIAN_VERSION="${PROJECT_VERSION}")
if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/server/main.cc)
  add_executable(meridian-origin server/main.cc)
  target_link_libraries(meridian-origin PRIVATE meridian_origin_server)
endif()
