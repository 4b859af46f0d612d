meridian_module(meridian_config UNIT lib_cold DIR .
  READERS command_line load_control load_dns load_drill_budget load_edge load_fleet load_origin_server load_world origin_addresses
    included_site_reader incremental_site_reader rule_reader short_forms site_node_reader yaml_limits yaml_reader yaml_sources yaml_tree
  LINK meridian_dns meridian_geo meridian_health meridian_http meridian_coding meridian_signing meridian_wire yaml-cpp)
meridian_module(meridian_config_rules UNIT lib_hot DIR rules)
