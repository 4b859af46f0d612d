#include <algorithm>
#include <iterator>

#include "config/check/check.h"
#include "config/check/check_parts.h"
#include "config/check/check_steering.h"
#include "config/derived/outside_check_plan.h"
#include "config/derived/probed_sites.h"
#include "config/derived/zone_names.h"
#include "config/fleet/allowed_files.h"
#include "config/fleet/fleet_access.h"
#include "config/fleet/fleet_document.h"
#include "config/fleet/origin_addresses.h"
#include "config/fleet/recent_fleet_configs.h"
#include "config/fleet/site_resources.h"
#include "config/load/incremental_site_reader.h"
#include "config/load/load_memory_guard.h"
#include "config/load/site_parse_cache.h"
#include "config/schema/fleet_tables.h"
#include "config/schema/site_overrides.h"
#include "config/warnings/warnings.h"
#include "config/yaml/yaml_reader.h"
#include "config/yaml/yaml_tree.h"
#include "lib/wire/json.h"

namespace meridian::config {
namespace {

// Reports an error if `file` is a relative path. The fleet configuration has no base directory, because every
// program reads it on its own machine.
void check_path(const std::string& file, const std::string& path, Diagnostics& problems) {
  const bool is_secret = !secret_of_placeholder(file).empty() && !path.ends_with(".directory") &&
                         !path.ends_with(".redirect_map");
  if (!file.empty() && file.front() != '/' && !is_secret && !problems.has_error_at(path))
    problems.add_error(path, "found " + quote_for_error_message(file) +
                                 "; allowed: an absolute path (each edge reads the file on its own disk)");
}

void check_paths(const FleetConfig& config, Diagnostics& problems) {
  for (const ResourceUse& use : find_file_uses_outside_sites(config))
    check_path(use.value, use.path, problems);
  for (std::size_t i = 0; i < config.sites.size(); ++i) {
    problems.check_site_once(i, SiteCheck::kAbsolutePaths, 0, [&] {
      for (const ResourceUse& use : find_file_uses(config.sites[i]))
        check_path(use.value, config_path_with_index("sites", i).append(".").append(use.path), problems);
      return true;
    });
  }
}

void check_files_of_sites(const std::vector<SiteConfig>& sites, Diagnostics& problems) {
  const auto check = [&](const SiteConfig& values, const std::string& path) {
    if (!values.require) return;
    for (const AccessRequirementFile& each : access_requirement_files(*values.require))
      check_file_readable(each.file, path + ".require." + std::string(each.key), problems);
  };
  for (std::size_t i = 0; i < sites.size(); ++i) {
    if (sites[i].require) check(sites[i], config_path_with_index("sites", i));
    for (std::size_t j = 0; j < sites[i].rules.size(); ++j) {
      const SiteConfig& values = sites[i].rules[j].settings->values;
      if (values.require)
        check(values, config_path_with_index(config_path_with_index("sites", i) + ".rules", j));
    }
  }
}

void check_stages(const FleetConfig& config, Diagnostics& problems) {
  for (std::size_t i = 0; i < config.rollout.stages.size(); ++i) {
    const RolloutStageConfig& stage = config.rollout.stages[i];
    const std::string path = config_path_with_index("rollout.stages", i);
    for (std::size_t j = 0; j < stage.labels.size(); ++j) {
      const std::size_t equals = stage.labels[j].find('=');
      if (equals == 0 || equals == std::string::npos)
        problems.add_invalid_value(config_path_with_index(path + ".labels", j),
                                   quote_for_error_message(stage.labels[j]), "name=value");
    }
    for (std::size_t j = 0; j < stage.regions.size(); ++j) {
      const bool is_known = std::any_of(config.regions.begin(), config.regions.end(),
                                        [&](const auto& region) { return region.name == stage.regions[j]; });
      if (!is_known)
        problems.add_invalid_value(config_path_with_index(path + ".regions", j),
                                   quote_for_error_message(stage.regions[j]),
                                   "the name of a region in `regions`");
    }
  }
}

void check_stand_ins(const FleetConfig& config, Diagnostics& problems) {
  for (std::size_t i = 0; i < config.regions.size(); ++i) {
    const FleetRegionConfig& region = config.regions[i];
    if (region.stand_in.empty()) continue;
    const std::string path = config_path_with_index("regions", i) + ".stand_in";
    const bool is_other = region.stand_in != region.name &&
                          std::any_of(config.regions.begin(), config.regions.end(),
                                      [&](const auto& other) { return other.name == region.stand_in; });
    if (!is_other)
      problems.add_invalid_value(path, quote_for_error_message(region.stand_in),
                                 "the name of another region in `regions`");
    if (region.addresses.empty())
      problems.add_error(path, "needs `addresses`, which the other region announces");
  }
}

void split_addresses(FleetRegionConfig& region) {
  for (const std::string& text : region.listed_addresses) {
    if (const auto address = SocketAddress::from_ip(text, 0))
      region.addresses.push_back(*address);
    else
      region.host_names.push_back(text);
  }
}

void warn_of_missing_health(const FleetConfig& config, Diagnostics& problems) {
  if (config.health || config.regions.size() < 2) return;
  constexpr std::string_view kWarning =
      "without `health` a dead region keeps its clients; add `health: {}` at the top level, unless the "
      "control plane has `default_health`";
  const auto steered = std::find_if(config.regions.begin(), config.regions.end(),
                                    [](const auto& region) { return !region.addresses.empty(); });
  if (config.steering && !config.steering->zone.empty())
    problems.warn("steering.zone", kWarning);
  else if (steered != config.regions.end())
    problems.warn(
        config_path_with_index("regions", static_cast<std::size_t>(steered - config.regions.begin())) +
            ".addresses",
        kWarning);
}

// Observers probe 64 addresses and ports of a region one by one, and any more in groups.
void warn_of_large_regions(const FleetConfig& config, Diagnostics& problems) {
  constexpr std::size_t kMaxWithTwoPorts = 32;
  for (std::size_t i = 0; i < config.regions.size(); ++i) {
    if (config.regions[i].addresses.size() > kMaxWithTwoPorts)
      problems.warn(config_path_with_index("regions", i) + ".addresses",
                    "with more than 32 addresses on two ports, or 64 on one, a dead address may stay in DNS; "
                    "divide the region, or use a load balancer");
  }
}

void check_fleet(FleetConfig& config, Diagnostics& problems) {
  for (FleetRegionConfig& region : config.regions) split_addresses(region);
  DuplicateChecker names(problems);
  std::vector<std::string_view> regions;
  for (std::size_t i = 0; i < config.regions.size(); ++i) {
    const std::string& name = config.regions[i].name;
    if (!name.empty()) names.check_unique(name, config_path_with_index("regions", i) + ".name", "name");
    regions.push_back(name);
  }
  EdgeConfig edge;
  edge.sites = std::move(config.sites);
  check_sites(edge, FileLocation::kOtherMachine, problems);
  run_site_tests(edge.sites, FileLocation::kOtherMachine, problems);
  check_shield_regions(edge.sites, regions, "", problems);
  config.sites = std::move(edge.sites);
  check_place_configs(config.places, problems);
  for (std::size_t i = 0; i < config.places.size(); ++i) {
    const std::string& region = config.places[i].region;
    if (!region.empty() && std::find(regions.begin(), regions.end(), region) == regions.end())
      problems.add_invalid_value(config_path_with_index("places", i) + ".region",
                                 quote_for_error_message(region), "the name of a region in `regions`");
  }
  check_paths(config, problems);
  if (!config.outside_checks.enabled)
    warn_of_unused_outside_checks(config.sites, "`outside_checks.enabled` is off", problems);
  check_stages(config, problems);
  check_stand_ins(config, problems);
  warn_of_missing_health(config, problems);
  warn_of_large_regions(config, problems);
  if (config.acme) check_fleet_acme_config(*config.acme, problems);
  problems.check_within_budget([&] {
    check_steering(config, problems);
    check_dns_zone_config(config, problems);
  });
}

// Resolves `include` only if `sources` is given.
void read_fleet(std::string_view text, Diagnostics& problems, FleetConfig& config,
                DocumentSources* sources = nullptr) {
  // The configuration is sent to edges inside JSON, which would corrupt text that is not UTF-8.
  if (!wire::is_utf8(text)) return problems.add_error("", "the document is not UTF-8");
  std::vector<std::string_view> of_edges = key_names(EdgeConfig());
  of_edges.emplace_back("domain");
  ConfigReadState state{problems, ""};
  state.misplaced_keys = of_edges;
  state.misplaced_message =
      "belongs in the configuration file of each edge; `meridian-edge --config FILE --check` checks such a "
      "file";
  state.allows_secrets = true;
  state.sources = {VariableMode::kWarn, true, sources == nullptr ? "" : sources->including_file};
  if (read_yaml_with_sites_into(text, state, config)) check_fleet(config, problems);
  if (sources != nullptr) *sources = std::move(state.sources);
}

#define PARAM(key, member, kind, value, allowed, reach, doc) to.member = from.member;
void copy_policy(const PeersPolicyConfig& from, PeersConfig& to) {
#include "config/params/peers_policy.def"
#include "config/schema/key_names.h"
}
#undef PARAM

// Returns true if another edge has the same address as `member` and takes precedence. The local edge (`self`)
// has precedence; otherwise the first member with that address does.
bool has_address_conflict(const FleetMember& member, const std::string& self,
                          const std::vector<FleetMember>& members) {
  const auto first = std::find_if(members.begin(), members.end(), [&](const FleetMember& other) {
    return other.name == self && other.address == member.address;
  });
  const auto owner = first != members.end()
                         ? first
                         : std::find_if(members.begin(), members.end(), [&](const FleetMember& other) {
                             return other.address == member.address;
                           });
  return owner->name != member.name;
}

// Returns true if another edge now uses the draining edge's address.
bool is_replaced(const FleetMember& leaving, const std::vector<FleetMember>& members) {
  return std::any_of(members.begin(), members.end(),
                     [&](const FleetMember& other) { return other.address == leaving.address; });
}

Result<std::shared_ptr<const FleetConfig>> parse_or_reuse_fleet_config(std::string_view text,
                                                                       const std::string& name,
                                                                       DocumentAge age, Warnings& warnings) {
  static RecentFleetConfigs recent;
  std::shared_ptr<const RecentFleetConfigs::Entry> entry = recent.find(text);
  // A recent result may have had the budgets of a stored document.
  if (const bool is_recent = entry != nullptr; !is_recent || age == DocumentAge::kNew) {
    Diagnostics problems(name, age);
    auto parsed = std::make_shared<RecentFleetConfigs::Entry>();
    read_fleet(text, problems, parsed->config);
    if (!problems.empty()) return to_config_failure(problems);
    parsed->text = text;
    parsed->name = name;
    parsed->warnings = collect_rule_warnings(parsed->config.sites, problems);
    entry = std::move(parsed);
    // An edge must not keep a version that it has refused.
    if (!is_recent && !LoadMemoryGuard::is_active() &&
        entry->config.sites.size() >= process_site_parse_cache().min_sites())
      recent.add(entry);
  }
  warnings = entry->warnings_named(name);
  return std::shared_ptr<const FleetConfig>(entry, &entry->config);
}

}  // namespace

Result<std::shared_ptr<const FleetConfig>> parse_shared_fleet_config(std::string_view text,
                                                                     const std::string& name,
                                                                     Warnings& warnings) {
  return parse_or_reuse_fleet_config(text, name, DocumentAge::kStored, warnings);
}

Result<FleetConfig> parse_new_fleet_config(std::string_view text, const std::string& name) {
  Warnings unread;
  const auto shared = parse_or_reuse_fleet_config(text, name, DocumentAge::kNew, unread);
  if (!shared) return Failure(shared.error());
  return **shared;
}

Result<FleetConfig> parse_fleet_config(std::string_view text, const std::string& name, Warnings& warnings) {
  const auto shared = parse_shared_fleet_config(text, name, warnings);
  if (!shared) return Failure(shared.error());
  return **shared;
}

Result<FleetConfig> parse_fleet_config(std::string_view text, const std::string& name) {
  Warnings unread;
  return parse_fleet_config(text, name, unread);
}

Result<FleetDocument> assemble_fleet_document(std::string_view text, const std::string& file) {
  Diagnostics problems(file);
  FleetDocument document;
  DocumentSources sources{.including_file = file};
  read_fleet(text, problems, document.config, &sources);
  if (!problems.empty()) return to_config_failure(problems);
  document.text = sources.joined ? to_yaml(to_yaml_tree(*sources.joined)) : std::string(text);
  for (const SecretReference& reference : find_secret_references(document.config))
    document.secrets.push_back({reference, problems.message_prefix(reference.path)});
  document.warnings = collect_rule_warnings(document.config.sites, problems);
  return document;
}

Result<FleetDocument> load_fleet_document(const std::string& file) {
  return load_config_file(file, assemble_fleet_document);
}

Result<void> check_access_files(const EdgeConfig& config, std::string_view fleet_config_text,
                                const std::string& name) {
  Diagnostics found(name);
  check_files_of_sites(config.sites, found);
  if (found.empty()) return {};
  // Some files are unreadable. Parse the fleet configuration again and repeat the check, so that the errors
  // get line and column numbers.
  Diagnostics placed(name, DocumentAge::kStored);
  FleetConfig fleet;
  read_fleet(fleet_config_text, placed, fleet);
  resolve_secrets(fleet, secrets_folder(config), placed);
  check_files_of_sites(fleet.sites, placed);
  return to_config_failure(placed.empty() ? found : placed);
}

std::map<std::string, std::vector<SocketAddress>> probed_region_addresses(const FleetConfig& fleet) {
  std::map<std::string, std::vector<SocketAddress>> addresses;
  for (const FleetRegionConfig& region : fleet.regions) {
    if (!region.addresses.empty() && region.stand_in.empty()) addresses[region.name] = region.addresses;
  }
  return addresses;
}

std::map<std::string, std::vector<std::string>> region_host_names(const FleetConfig& fleet) {
  std::map<std::string, std::vector<std::string>> names;
  for (const FleetRegionConfig& region : fleet.regions) {
    if (!region.host_names.empty()) names[region.name] = region.host_names;
  }
  return names;
}

namespace {

// Like merge_fleet_config(), but moves the sites instead of copying them.
void move_fleet_config(EdgeConfig& local, FleetConfig fleet, const std::string& self,
                       const std::vector<FleetMember>& all) {
  std::vector<FleetMember> members;
  std::vector<FleetMember> leaving;
  std::partition_copy(all.begin(), all.end(), std::back_inserter(members), std::back_inserter(leaving),
                      [](const FleetMember& member) { return member.until_ms == 0; });
  local.has_fleet_sites = true;
  local.health = fleet.health;
  local.acme = fleet.acme;
  for (ListenConfig& listen : local.listen) {
    if (listen.tls)
      listen.tls->certificates.insert(listen.tls->certificates.end(), fleet.certificates.begin(),
                                      fleet.certificates.end());
  }
  local.edges = std::max<std::size_t>(members.size(), 1);
  // Insert the fleet's `places` before the local ones. For equal networks the last entry wins, so local
  // entries override the fleet's.
  local.places.insert(local.places.begin(), fleet.places.begin(), fleet.places.end());
  local.regions.clear();
  local.region_addresses = probed_region_addresses(fleet);
  local.region_host_names = region_host_names(fleet);
  if (fleet.steering) local.dns_ttl_ms = fleet.steering->ttl_s * std::int64_t{1000};
  local.probed_sites = fleet.health ? build_probed_sites(fleet) : nullptr;
  local.outside_check_plan = build_outside_check_plan(fleet);
  local.sites = std::move(fleet.sites);
  local.stands_in_for.clear();
  local.fleet_regions.clear();
  PeersConfig peers = local.peers.value_or(PeersConfig());
  peers.self = self;
  peers.members.clear();
  peers.draining_peers.clear();
  const PeersPolicyConfig* policy = &fleet.peers;
  for (const FleetRegionConfig& region : fleet.regions) {
    if (region.name == local.region && region.peers) policy = &*region.peers;
    local.regions.emplace_back().name = region.name;
    local.fleet_regions[region.name] = region.country;
    if (!region.stand_in.empty() && region.stand_in == local.region && !region.addresses.empty())
      local.stands_in_for[region.name] = region.addresses;
  }
  copy_policy(*policy, peers);
  const bool needs_certificates = uses_cluster_cert_for_peers(local);
  // Apply the origin address restrictions to peers too. Otherwise a user who may register an edge could make
  // other edges connect to internal addresses (SSRF).
  const std::shared_ptr<const OutboundAddressRules> reach = origin_address_rules(local);
  const auto is_usable_peer = [&](const FleetMember& member) {
    if (!member.address.is_valid() || member.address.port() == 0 || member.address.is_unspecified())
      return false;
    return member.name == self ||
           (reach->refusal_reason(member.address).empty() && (member.has_joined || !needs_certificates));
  };
  for (const FleetMember& member : members) {
    // Skip an invalid member, so that one bad entry cannot make every edge reject every configuration.
    if (!is_usable_peer(member) || has_address_conflict(member, self, members)) continue;
    const PeerConfig peer{member.name, member.address, member.weight, member.since_ms};
    if (member.region == local.region && !local.region.empty()) peers.members.push_back(peer);
    const auto region = std::find_if(local.regions.begin(), local.regions.end(),
                                     [&](const RegionConfig& each) { return each.name == member.region; });
    if (region != local.regions.end()) region->edges.push_back(peer);
  }
  for (const FleetMember& member : leaving) {
    if (member.region == local.region && is_usable_peer(member) && !is_replaced(member, members))
      peers.draining_peers.push_back(
          {member.name, member.address, member.weight, member.since_ms, member.until_ms});
  }
  // Remove the regions that have no usable edges. Keep an empty region that a site names as its shield,
  // provided that some other region has edges. The site then keeps its `shield` setting, and another region
  // can substitute for the empty one.
  const bool has_any = std::any_of(local.regions.begin(), local.regions.end(),
                                   [](const RegionConfig& region) { return !region.edges.empty(); });
  std::erase_if(local.regions, [&](const RegionConfig& region) {
    return region.edges.empty() &&
           (!has_any || std::none_of(local.sites.begin(), local.sites.end(),
                                     [&](const SiteConfig& site) { return site.shield == region.name; }));
  });
  for (SiteConfig& site : local.sites) {
    const bool is_there = site.shield == local.region ||
                          std::any_of(local.regions.begin(), local.regions.end(),
                                      [&](const auto& each) { return each.name == site.shield; });
    if (!is_there) site.shield.clear();
  }
  const bool is_member = std::any_of(peers.members.begin(), peers.members.end(),
                                     [&](const PeerConfig& peer) { return peer.name == self; });
  if (is_member) {
    local.peers = std::move(peers);
  } else {
    remove_peer_config(local);
  }
}

}  // namespace

void merge_fleet_config(EdgeConfig& local, const FleetConfig& fleet, const std::string& self,
                        const std::vector<FleetMember>& all) {
  move_fleet_config(local, fleet, self, all);
}

void remove_peer_config(EdgeConfig& config) {
  if (config.peers && !config.peers->self.empty()) config.name = config.peers->self;
  config.peers.reset();
}

Result<EdgeConfig> build_effective_edge_config(const EdgeConfig& local, std::string_view fleet_config_text,
                                               const std::string& name, const std::string& self,
                                               const std::vector<FleetMember>& members) {
  return build_effective_edge_config(local, fleet_config_text, name, self, members, nullptr);
}

Result<EdgeConfig> build_effective_edge_config(const EdgeConfig& local, std::string_view fleet_config_text,
                                               const std::string& name, const std::string& self,
                                               const std::vector<FleetMember>& members, Warnings* warnings) {
  Diagnostics problems(name, DocumentAge::kStored);
  FleetConfig fleet;
  read_fleet(fleet_config_text, problems, fleet);
  if (problems.empty()) check_allowed_files(fleet, local, problems);
  if (problems.empty()) resolve_secrets(fleet, secrets_folder(local), problems);
  if (!problems.empty()) return to_config_failure(problems);
  EdgeConfig config = local;
  move_fleet_config(config, std::move(fleet), self, members);
  apply_defaults_and_validate(config, problems);
  const std::shared_ptr<const OutboundAddressRules> address_rules = origin_address_rules(config);
  check_origin_addresses(config.sites, *address_rules, problems);
  check_origin_sockets(config.sites, *address_rules, problems);
  if (!problems.empty()) return to_config_failure(problems);
  if (warnings != nullptr) *warnings = collect_rule_warnings(config.sites, problems);
  return config;
}

}  // namespace meridian::config
