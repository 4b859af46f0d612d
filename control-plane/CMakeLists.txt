meridian_module(meridian_control_log UNIT control DIR log LINK meridian_base meridian_wire)
meridian_module(meridian_control_store UNIT control DIR store
  LINK meridian_control_log meridian_http SQLite3::SQLite3)
meridian_module(meridian_rollout UNIT control DIR rollout LINK meridian_wire)
meridian_module(meridian_observer UNIT steering DIR observer
  LINK meridian_verdicts meridian_probe meridian_config)
meridian_module(meridian_steering UNIT steering DIR steering EXCEPT fleet LINK meridian_steering_map meridian_health)
meridian_module(meridian_steering_fleet UNIT steering DIR steering/fleet
  LINK meridian_steering meridian_config)
meridian_module(meridian_cluster UNIT control DIR cluster LINK meridian_control_log meridian_net)
meridian_module(meridian_leader UNIT control DIR leader
  LINK meridian_cluster meridian_acme meridian_rollout meridian_verdicts meridian_health meridian_steering)
meridian_module(meridian_problems UNIT control DIR problems LINK meridian_anomaly meridian_cluster meridian_health)
meridian_module(meridian_control_api UNIT control DIR api
  LINK meridian_leader meridian_problems meridian_live meridian_recovery meridian_config meridian_stats meridian_http)
meridian_module(meridian_monitoring UNIT monitoring DIR monitoring LINK meridian_control_api meridian_control_store meridian_anomaly)
meridian_module(meridian_control UNIT control DIR . EXCEPT *
  LINK meridian_monitoring meridian_control_api meridian_control_store meridian_steering_fleet meridian_observer)
# The console's page becomes a part of the program.
set(console ${CMAKE_CURRENT_SOURCE_DIR}/console)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${console}/built/page.html.gz ${console}/built/policy)
file(READ ${console}/built/page.html.gz MERIDIAN_CONSOLE_PAGE HEX)
string(REGEX REPLACE "(..)" "0x\\1," MERIDIAN_CONSOLE_PAGE "${MERIDIAN_CONSOLE_PAGE}")
file(READ ${console}/built/policy MERIDIAN_CONSOLE_POLICY)
string(STRIP "${MERIDIAN_CONSOLE_POLICY}" MERIDIAN_CONSOLE_POLICY)
set(runbooks ${PROJECT_SOURCE_DIR}/docs/runbooks/edges.md ${PROJECT_SOURCE_DIR}/docs/runbooks/fleet.md)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${runbooks})
foreach(runbook ${runbooks})
  file(READ ${runbook} text HEX)
  string(REGEX REPLACE "(..)" "0x\\1," text "${text}")
  string(APPEND MERIDIAN_RUNBOOKS "${text}")
endforeach()
configure_file(${console}/page.cc.in console_page.cc @ONLY)
target_sources(unit_control PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/console_page.cc)
add_executable(meridian-control main.cc)
target_link_libraries(meridian-control PRIVATE meridian_control)

# The DNS server.
meridian_module(meridian_name_server UNIT name_server DIR dns
  LINK meridian_dns meridian_observer meridian_recovery meridian_steering_fleet meridian_geo meridian_config meridian_stats meridian_http)
add_executable(meridian-dns dns/main.cc)
target_compile_options(meridian-dns PRIVATE ${cold_options})
meridian_use_precompiled(meridian-dns cold_headers)
target_link_libraries(meridian-dns PRIVATE meridian_name_server)

# The command line tool.
meridian_module(meridian_drill UNIT cli DIR drill LINK meridian_geo meridian_config meridian_http meridian_steering_fleet)
meridian_module(meridian_doctor UNIT cli DIR cli/doctor LINK meridian_config meridian_http meridian_probe)
meridian_module(meridian_dns_export UNIT cli DIR cli/dns LINK meridian_config meridian_steering_fleet)
meridian_module(meridian_cli UNIT cli DIR cli EXCEPT dns doctor
  LINK meridian_control meridian_drill meridian_doctor meridian_dns_export meridian_signing meridian_geo meridian_steering_fleet)
add_executable(meridian cli/main.cc)
target_link_libraries(meridian PRIVATE meridian_cli)
