# A library for each room. What it links, with all that follows from that, is what the room may include.
meridian_module(meridian_tiers DIR ${CMAKE_CURRENT_SOURCE_DIR}/tiers LINK meridian_base meridian_stats)
meridian_module(meridian_ssd DIR ${CMAKE_CURRENT_SOURCE_DIR}/tiers/ssd LINK meridian_tiers meridian_net meridian_stats)
meridian_module(meridian_memcached DIR ${CMAKE_CURRENT_SOURCE_DIR}/tiers/memcached
  LINK meridian_tiers meridian_net meridian_stats PkgConfig::LIBMEMCACHED)
meridian_module(meridian_purge DIR ${CMAKE_CURRENT_SOURCE_DIR}/purge LINK meridian_base meridian_wire)
meridian_module(meridian_edge_control DIR ${CMAKE_CURRENT_SOURCE_DIR}/control
  LINK meridian_purge meridian_ssd meridian_steering_map meridian_live meridian_config meridian_http meridian_wire
    meridian_stats)
meridian_module(meridian_edge_announce COLD DIR ${CMAKE_CURRENT_SOURCE_DIR}/announce
  LINK meridian_edge_control meridian_config meridian_http meridian_wire meridian_stats)
meridian_module(meridian_edge_health COLD DIR ${CMAKE_CURRENT_SOURCE_DIR}/health
  LINK meridian_edge_control meridian_probe meridian_config meridian_http meridian_wire meridian_stats)
meridian_module(meridian_edge_certificates COLD DIR ${CMAKE_CURRENT_SOURCE_DIR}/certificates
  LINK meridian_edge_control meridian_acme meridian_probe meridian_config meridian_stats)
meridian_module(meridian_edge_peers DIR ${CMAKE_CURRENT_SOURCE_DIR}/peers
  LINK meridian_edge_control meridian_upstream meridian_config meridian_http meridian_wire meridian_stats)
meridian_module(meridian_edge_limits DIR ${CMAKE_CURRENT_SOURCE_DIR}/limits
  LINK meridian_signing meridian_config meridian_http meridian_wire meridian_stats)
meridian_module(meridian_edge_access DIR ${CMAKE_CURRENT_SOURCE_DIR}/access
  LINK meridian_signing meridian_probe meridian_config meridian_http meridian_stats PkgConfig::LIBCRYPT)
meridian_module(meridian_edge_sites DIR ${CMAKE_CURRENT_SOURCE_DIR}/sites
  LINK meridian_edge_access meridian_edge_limits meridian_edge_peers meridian_purge meridian_upstream
    meridian_config meridian_http)
meridian_module(meridian_edge_store DIR ${CMAKE_CURRENT_SOURCE_DIR}/store
  LINK meridian_ssd meridian_memcached meridian_tiers meridian_purge meridian_config meridian_http meridian_stats)
meridian_module(meridian_edge_forms DIR ${CMAKE_CURRENT_SOURCE_DIR}/forms LINK meridian_edge_store meridian_coding)
meridian_module(meridian_edge_fill DIR ${CMAKE_CURRENT_SOURCE_DIR}/fill LINK meridian_edge_sites meridian_edge_forms)
meridian_module(meridian_edge_telemetry DIR ${CMAKE_CURRENT_SOURCE_DIR}/telemetry
  LINK meridian_live meridian_upstream meridian_config meridian_http meridian_stats)
meridian_module(meridian_edge_request DIR ${CMAKE_CURRENT_SOURCE_DIR}/request
  LINK meridian_edge_fill meridian_edge_certificates meridian_edge_telemetry)
meridian_module(meridian_edge COLD DIR ${CMAKE_CURRENT_SOURCE_DIR} EXCLUDE main.cc
  LINK meridian_edge_request meridian_edge_health meridian_edge_announce meridian_http2
    CLI11::CLI11 nlohmann_json::nlohmann_json)
if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/main.cc)
  add_executable(meridian-edge main.cc)
  target_link_libraries(meridian-edge PRIVATE meridian_edge CLI11::CLI11)
endif()
