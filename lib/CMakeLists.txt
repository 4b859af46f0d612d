set(version_source ${CMAKE_CURRENT_BINARY_DIR}/version.cc)
add_custom_target(version_source BYPRODUCTS ${version_source} VERBATIM COMMENT "Reading the version"
  COMMAND ${CMAKE_COMMAND} -DNUMBER=${PROJECT_VERSION} -DSOURCES=${PROJECT_SOURCE_DIR} -DOUTPUT=${version_source}
    -P ${CMAKE_CURRENT_SOURCE_DIR}/cmake/version.cmake)
file(GENERATE OUTPUT build_features.cc CONTENT "namespace meridian {\nbool is_http3_built() { return $<BOOL:${QUIC_FOUND}>; }\n}\n")
add_library(unit_version STATIC ${version_source} ${CMAKE_CURRENT_BINARY_DIR}/build_features.cc)
set_target_properties(unit_version PROPERTIES UNITY_BUILD OFF ARCHIVE_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
add_dependencies(unit_version version_source)

meridian_module(meridian_base UNIT lib_hot DIR base
  COLD bounded_file cgroup crash_report markup memory_probe private_file processors state_folder systemd text_encoding
  LINK unit_version PkgConfig::XXHASH OpenSSL::Crypto Threads::Threads)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  # Chosen at run time, where the processor has it.
  set_source_files_properties(base/hash_avx2.cc TARGET_DIRECTORY unit_lib_hot PROPERTIES COMPILE_OPTIONS "-mavx2;-O3"
    SKIP_PRECOMPILE_HEADERS ON)
endif()
meridian_module(meridian_wire UNIT lib_hot DIR wire
  COLD area_traffic block edge_condition event event_stream_parser fault_summary fleet_config fleet_entries fleet_join edge_record_view hot_object join json_object_reader json_format
    rate_limit_usage steering_map_assembler managed_certificate name_server_report problem_catalogue purge purge_retention region_drain report rollout_plan secret site_traffic verdict
  LINK meridian_base)
meridian_module(meridian_stats UNIT lib_hot DIR stats
  COLD impairment_detector open_metrics_text process prometheus_text registry sourced_values table
  LINK meridian_base meridian_wire prometheus-cpp::core)
meridian_module(meridian_health UNIT lib_cold DIR health LINK meridian_wire)
meridian_module(meridian_net UNIT lib_hot DIR net
  COLD acme_keys certificate_info certificate_inspector certificate_request certificate_summary certificates chain_trust client_ca_store
    certificate_file_watcher dns_channel dns_client edge_socket_folder hosts_file listen_socket local_address unix_listener
    certificate_chain certificate_folder_layout der missing_chain_check tls_file_content tls_files
    quic_socket_group tls_record_splitter resolv_conf retried_writes revocation_lists service_records srv_resolver x509
  LINK meridian_base PkgConfig::LIBEVENT PkgConfig::CARES OpenSSL::SSL)
meridian_module(meridian_dns UNIT lib_hot DIR dns LINK meridian_base meridian_net)
meridian_module(meridian_http UNIT lib_hot DIR http EXCEPT h2 h3 multiplexed
  COLD blocking_post client metrics_renderer page_server scrape_request
  LINK meridian_base meridian_net meridian_stats ZLIB::ZLIB PkgConfig::RE2)
meridian_module(meridian_multiplexed UNIT edge_hot DIR http/multiplexed LINK meridian_http)
meridian_module(meridian_http2 UNIT edge_hot DIR http/h2 LINK meridian_multiplexed PkgConfig::NGHTTP2)
if(QUIC_FOUND)
  meridian_module(meridian_quic UNIT quic DIR quic LINK meridian_net meridian_stats PkgConfig::QUIC)
  meridian_module(meridian_http3 UNIT quic DIR http/h3 EXCEPT unavailable LINK meridian_multiplexed)
else()
  meridian_module(meridian_http3 UNIT quic DIR http/h3/unavailable LINK meridian_http)
endif()
meridian_module(meridian_coding UNIT lib_hot DIR coding LINK meridian_http PkgConfig::CODERS ZLIB::ZLIB)
meridian_module(meridian_representation UNIT lib_hot DIR representation LINK meridian_coding)
meridian_module(meridian_signing UNIT lib_hot DIR signing
  COLD aws_credentials key_file password_file
  LINK meridian_http meridian_wire OpenSSL::Crypto)
meridian_module(meridian_probe UNIT lib_cold DIR probe LINK meridian_health meridian_http)
meridian_module(meridian_acme UNIT lib_cold DIR acme LINK meridian_http meridian_wire)
meridian_module(meridian_geo UNIT lib_hot DIR geo
  COLD archive database database_reloader memory_file subdivisions
  LINK meridian_base meridian_net PkgConfig::MAXMINDDB ZLIB::ZLIB)
meridian_module(meridian_steering_map UNIT lib_hot DIR steering
  COLD map_text
  LINK meridian_geo meridian_wire)
meridian_module(meridian_verdicts UNIT lib_cold DIR verdicts LINK meridian_health)
meridian_module(meridian_nodes UNIT lib_cold DIR nodes LINK meridian_http meridian_wire)
meridian_module(meridian_recovery UNIT lib_cold DIR recovery LINK meridian_nodes)
meridian_module(meridian_live UNIT lib_cold DIR live LINK meridian_http meridian_stats meridian_wire)
meridian_module(meridian_anomaly UNIT anomaly DIR anomaly LINK meridian_wire)
