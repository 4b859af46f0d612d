# One library for each module. A module may include the modules that it links, directly or indirectly.
meridian_module(meridian_tiers UNIT tiers DIR tiers EXCEPT memcached ssd LINK meridian_base meridian_stats)
meridian_module(meridian_ssd UNIT tiers DIR tiers/ssd LINK meridian_tiers meridian_net meridian_stats)
meridian_module(meridian_memcached UNIT tiers DIR tiers/memcached
  LINK meridian_tiers meridian_net meridian_stats PkgConfig::LIBMEMCACHED)
meridian_module(meridian_purge UNIT tiers DIR purge LINK meridian_base meridian_wire)
meridian_module(meridian_edge_control UNIT edge_cold DIR control
  LINK meridian_purge meridian_ssd meridian_steering_map meridian_live meridian_config meridian_http meridian_wire
    meridian_stats meridian_recovery)
meridian_module(meridian_edge_announce UNIT edge_cold DIR announce
  LINK meridian_edge_health meridian_config meridian_http meridian_wire meridian_stats)
meridian_module(meridian_edge_health UNIT edge_cold DIR health
  LINK meridian_edge_control meridian_probe meridian_verdicts meridian_config meridian_http meridian_wire meridian_stats)
meridian_module(meridian_edge_certificates UNIT edge_cold DIR certificates
  LINK meridian_edge_control meridian_acme meridian_probe meridian_config meridian_stats)
meridian_module(meridian_edge_peers UNIT edge_hot DIR peers
  COLD peer_hot_list_fetch
  LINK meridian_edge_control meridian_upstream meridian_config meridian_http meridian_wire meridian_stats)
meridian_module(meridian_edge_limits UNIT edge_hot DIR limits
  COLD memory_monitor rate_limit_usage_sender work_timer worker_lag_monitor
  LINK meridian_signing meridian_config meridian_http meridian_wire meridian_stats)
meridian_module(meridian_edge_access UNIT edge_hot DIR access
  COLD key_reloader auth_key_source key_source_watcher stored_key_sets key_document_fetcher issuer_discovery
    key_wait key_wait_list
  LINK meridian_signing meridian_probe meridian_config meridian_http meridian_stats PkgConfig::LIBCRYPT)
meridian_module(meridian_edge_sites UNIT edge_hot DIR sites
  COLD failing_site_detector folder_fetch folder_lookup folder_origin forward_auth_service host_request_counter site site_file_cache site_metrics cache_key_scheme_history site_table
  LINK meridian_edge_access meridian_edge_limits meridian_edge_peers meridian_purge meridian_upstream
    meridian_origin_files meridian_config meridian_http)
meridian_module(meridian_edge_store UNIT edge_hot DIR store
  COLD hot_object_lister ssd_tier_controller tier_report
  LINK meridian_ssd meridian_memcached meridian_tiers meridian_purge meridian_config meridian_http meridian_stats)
meridian_module(meridian_edge_encodings UNIT edge_hot DIR encodings LINK meridian_edge_store meridian_coding meridian_upstream)
meridian_module(meridian_edge_fill UNIT edge_hot DIR fill
  COLD region_prefetch
  LINK meridian_edge_sites meridian_edge_encodings)
meridian_module(meridian_edge_body UNIT edge_hot DIR body LINK meridian_edge_fill)
meridian_module(meridian_edge_telemetry UNIT edge_hot DIR telemetry
  COLD cache_observer response_sampler span_sender
  LINK meridian_live meridian_upstream meridian_config meridian_http meridian_stats)
meridian_module(meridian_edge_request UNIT edge_hot DIR request
  LINK meridian_edge_body meridian_edge_certificates meridian_edge_telemetry)
meridian_module(meridian_edge_origins UNIT edge_cold DIR origins LINK meridian_edge_sites)
meridian_module(meridian_edge_links UNIT edge_cold DIR links LINK meridian_edge_sites)
meridian_module(meridian_edge_listen UNIT edge_cold DIR listen LINK meridian_edge_sites meridian_edge_certificates meridian_http3)
meridian_module(meridian_edge_problems UNIT edge_cold DIR problems
  LINK meridian_anomaly meridian_edge_origins meridian_edge_certificates meridian_edge_store)
meridian_module(meridian_edge_upgrade UNIT edge_cold DIR upgrade LINK meridian_edge_listen meridian_edge_store)
meridian_module(meridian_edge_worker UNIT edge_cold DIR worker
  LINK meridian_edge_request meridian_edge_links meridian_edge_listen meridian_edge_health meridian_http2)
meridian_module(meridian_edge_fleet UNIT edge_cold DIR fleet
  LINK meridian_edge_worker meridian_edge_announce meridian_wire)
meridian_module(meridian_edge_server UNIT edge_cold DIR server
  LINK meridian_edge_fleet meridian_edge_upgrade meridian_edge_origins meridian_edge_problems)
meridian_module(meridian_edge_admin UNIT edge_cold DIR admin LINK meridian_edge_server)
meridian_module(meridian_edge UNIT edge_cold DIR . EXCEPT * LINK meridian_edge_admin)
add_executable(meridian-edge main.cc)
target_link_libraries(meridian-edge PRIVATE meridian_edge)
