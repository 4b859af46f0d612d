# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154  # the files of this folder share their variables
# The sets of scenario files. NAME stands for the file test_NAME.py in any folder of tests/scenario.

# What sanitizers could find in these, they find in others: they are about texts, scripts, command lines, and whole worlds of the
# lab, where the search for leaks looks into the wrong /proc.
not_sanitized=(bgp capacity config demo docs drill drill_all failover flapping fleet_drill guide hardening incidents input_limits
  install lab lab_faults late lossy_paths manual meridian_cli monitoring name_server_evidence quickstart recipes released_offers results runbooks runner)

# These test the decisions of the control plane and of observers, with code that other scenarios and unit tests run under sanitizers.
sanitized_in_soak=(backup config_from_scripts console control_etcd default_observers doctor doctor_fleet edge_problems
  every_state fleet_secrets full_disk health observers outside_checks partial_failures problems purge_verify
  region_returns relayed_scrape rollout scaling scrape site_changes site_tokens steering)
# These do so too, and spend most of their time waiting for a fleet's timers.
sanitized_in_soak+=(changed_machines client_evidence manual_failback ordinary_changes restored_node)
# These start whole fleets to join edges and to issue certificates. test_edge_joins.py and test_acme.py do both under sanitizers.
sanitized_in_soak+=(acme_dns acme_fleet edges join peers_joined tls_clients)
# These run the code of other scenarios again: with older data, with real clients, with compression, or to measure memory.
sanitized_in_soak+=(compression_conformance logging origin_partition real_players_and_mirrors released_data released_fleet
  released_nodes stalled_memory)
# These try further inputs on code that other scenarios run under sanitizers, or test the command line.
sanitized_in_soak+=(dns_export explain geo_fetch identity_providers named_incidents rule_properties switching_guides)

# In these, workers share state with each other and with the threads for disks, memcached, compression, logs, reloads and the control link.
with_threads=(access_log compression_tiers distance edge_collapse edge_control edge_life edge_purges memcached_outages password_files tiers
  warm_restart workers)

# These depend most on OpenSSL, c-ares, nghttp2, ngtcp2 and SQLite.
with_libraries=(post_quantum sni tls_clients client_certificates names http2 h2_origins acme control edges dns
  http3 http3_{clients,life,limits,tls,transport})

all_scenario_files() { find tests/scenario -name 'test_*.py' | sort; }

# files_named NAME...: fails if a name has no file.
files_named() {
  local name all status=0
  all=$(all_scenario_files)
  for name in "$@"; do
    grep -F "/test_$name.py" <<<"$all" && continue
    echo "tests/stages/scenario_sets.sh names test_$name.py, which does not exist" >&2
    status=1
  done
  return $status
}

# scenario_files SET: prints the paths, one on each line.
scenario_files() {
  local others
  case $1 in
    all) all_scenario_files ;;
    sanitized) others=$(files_named "${not_sanitized[@]}" "${sanitized_in_soak[@]}") && all_scenario_files | grep -vxF "$others" ;;
    sanitized-in-soak) files_named "${sanitized_in_soak[@]}" ;;
    conformance) all_scenario_files | grep /test_rfc ;;
    threads) files_named "${with_threads[@]}" ;;
    libraries) files_named "${with_libraries[@]}" ;;
    # A file joins these two by reading the variable.
    seeded) all_scenario_files | xargs grep -l 'get("MERIDIAN_SEED"' ;;
    long) all_scenario_files | xargs grep -lE '\bSOAK\b|get\("MERIDIAN_SOAK"' | grep -vxF "$(scenario_files seeded)" ;;
    *) return 1 ;;
  esac
}
