#include "edge/health/check_assignment.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>

#include "config/check/check_parts.h"
#include "config/derived/plain_http.h"
#include "config/derived/resolver_options.h"
#include "edge/health/health_status.h"
#include "lib/base/hash.h"
#include "lib/probe/probe_urls.h"
#include "lib/wire/stopped_edge_label.h"

namespace meridian::edge {
namespace {

using CheckingEdges = std::vector<const wire::EdgeRecordView*>;

bool is_https_check_url(const std::string& url) { return url.starts_with("https:"); }

std::string url_of_own_listener(const SocketAddress& listener) {
  if (!listener.is_unspecified()) return "https://" + listener.to_string();
  return (listener.family() == AF_INET6 ? "https://[::1]:" : "https://127.0.0.1:") +
         std::to_string(listener.port());
}

// Returns the URLs at which clients reach `edges`, which are those of one region.
std::vector<std::string> client_urls_of(const OutsideCheckSetup& setup, const std::string& region,
                                        const CheckingEdges& edges) {
  std::vector<std::string> declared;
  for (const wire::EdgeRecordView* edge : edges)
    declared.insert(declared.end(), edge->addresses.begin(), edge->addresses.end());
  std::vector<std::string> urls =
      probe::region_probe_urls(declared, probe::find_region_addresses(setup.region_addresses, region),
                               probe::find_region_addresses(setup.region_host_names, region));
  if (std::any_of(urls.begin(), urls.end(), is_https_check_url))
    std::erase_if(urls, [](const std::string& url) { return !is_https_check_url(url); });
  if (setup.is_loopback_only)
    std::erase_if(urls, [](const std::string& url) { return is_reserved_for_examples(host_of_url(url)); });
  std::sort(urls.begin(), urls.end());
  urls.erase(std::unique(urls.begin(), urls.end()), urls.end());
  return urls;
}

// A verdict already reports an address that fails for all sites, and clients use the region's other ones.
void erase_failed_over_urls(const FleetState& fleet, const std::string& region,
                            std::vector<std::string>& urls) {
  const auto known = fleet.regions.find(region);
  const auto has_failed = [&](const std::string& url) {
    return health::rank_address({}, known->second.verdict.faults, host_of_url(url), {}) >=
           health::ServiceRank::kFailing;
  };
  if (known != fleet.regions.end() && !std::ranges::all_of(urls, has_failed)) std::erase_if(urls, has_failed);
}

// An edge whose own address of only one family is dead would find that family dead everywhere.
void erase_urls_of_lost_family(const FleetState& fleet, const wire::EdgeRecordView& self,
                               std::vector<std::string>& urls) {
  const auto own = fleet.regions.find(self.region);
  if (own == fleet.regions.end()) return;
  wire::ByFamily<bool> is_dead = {};
  bool has_living = false;
  for (const std::string& url : self.addresses) {
    const std::string_view host = host_of_url(url);
    const health::ServiceRank rank = health::rank_address({}, own->second.verdict.faults, host, {});
    (rank == health::ServiceRank::kDead ? is_dead[wire::family_index(host)] : has_living) = true;
  }
  if (has_living && is_dead[0] != is_dead[1])
    std::erase_if(urls,
                  [&](const std::string& url) { return is_dead[wire::family_index(host_of_url(url))]; });
}

// Returns the hosts that `self` checks in the region, if `checkers` share the work.
std::vector<std::size_t> share_of_hosts(const OutsideCheckSetup& setup,
                                        const std::vector<std::uint64_t>& hashes, const std::string& region,
                                        const CheckingEdges& checkers) {
  const auto self = std::find_if(checkers.begin(), checkers.end(),
                                 [&](const wire::EdgeRecordView* edge) { return edge->name == setup.self; });
  std::vector<std::size_t> hosts;
  if (self == checkers.end()) return hosts;
  const auto first_slot = static_cast<std::size_t>(self - checkers.begin());
  // Edges with adjacent names tend to share a region, so the second checker is far away in the list.
  const std::size_t second_slot = (first_slot + checkers.size() / 2) % checkers.size();
  const std::uint64_t region_hash = hash_bytes(region);
  for (std::size_t i = 0; i < hashes.size(); ++i) {
    const std::size_t slot = (hashes[i] + region_hash) % checkers.size();
    if (slot != first_slot && slot != second_slot) continue;
    const std::vector<std::string>& allowed = setup.plan->hosts[i].regions;
    if (allowed.empty() || std::find(allowed.begin(), allowed.end(), region) != allowed.end())
      hosts.push_back(i);
  }
  return hosts;
}

}  // namespace

OutsideCheckSetup make_outside_check_setup(const config::EdgeConfig& config, const std::string& self) {
  OutsideCheckSetup setup{.self = self, .plan = config.outside_check_plan};
  if (setup.plan == nullptr) return setup;
  setup.region_addresses = config.region_addresses;
  setup.region_host_names = config.region_host_names;
  setup.has_verdicts = config.health.has_value();
  setup.resolver = config::to_resolver_options(config.resolver);
  setup.is_plain_http = config::has_unused_tls_listener(config);
  setup.is_loopback_only = true;
  for (const config::ListenConfig& listen : config.listen) {
    setup.is_loopback_only = setup.is_loopback_only && config::is_loopback(listen.address);
    if (listen.tls && listen.address.port() != 0 && setup.own_tls_url.empty())
      setup.own_tls_url = url_of_own_listener(listen.address);
  }
  // The rules are those for origins, except that an edge may connect to its own client listeners.
  OutboundAddressRules::Options rules{.allows_loopback = setup.is_loopback_only,
                                      .allowed = config.allow_origins};
  if (config.admin.address.is_valid()) rules.own.push_back(config.admin.address);
  setup.address_rules = std::make_shared<const OutboundAddressRules>(std::move(rules));
  return setup;
}

bool is_reserved_for_examples(std::string_view host) {
  if (const Result<SocketAddress> address = SocketAddress::from_ip(host, 0)) {
    constexpr std::string_view kNetworks[] = {"192.0.2.0/24", "198.51.100.0/24", "203.0.113.0/24",
                                              "2001:db8::/32"};
    return std::any_of(std::begin(kNetworks), std::end(kNetworks),
                       [&](std::string_view network) { return Cidr::parse(network)->contains(*address); });
  }
  if (host.ends_with('.')) host.remove_suffix(1);
  const std::string dotted = std::string(".").append(host);
  constexpr std::string_view kDomains[] = {".test",        ".example",     ".invalid",
                                           ".example.com", ".example.net", ".example.org"};
  return std::any_of(std::begin(kDomains), std::end(kDomains),
                     [&](std::string_view domain) { return dotted.ends_with(domain); });
}

CheckAssignment assign_outside_checks(const OutsideCheckSetup& setup, const FleetState& fleet,
                                      const std::set<std::string>& unreachable) {
  CheckAssignment assignment;
  const auto self = std::find_if(fleet.edges.begin(), fleet.edges.end(),
                                 [&](const wire::EdgeRecordView& edge) { return edge.name == setup.self; });
  if (setup.plan == nullptr || self == fleet.edges.end() || self->is_draining) return assignment;
  assignment.is_checker = true;
  for (const std::string& url : self->addresses) assignment.own_ips.emplace(host_of_url(url));

  std::map<std::string, CheckingEdges> by_region;
  CheckingEdges alive;
  for (const wire::EdgeRecordView& edge : fleet.edges) {
    // In a fleet with cluster certificates, an edge without one has not been started yet.
    if (edge.is_draining || (self->has_joined && !edge.has_joined)) continue;
    const auto is_stop = [](const auto& label) { return label.first == wire::kStoppedEdgeLabel; };
    if (std::any_of(edge.labels.begin(), edge.labels.end(), is_stop)) continue;
    const auto region = fleet.regions.find(edge.region);
    const bool is_known = region != fleet.regions.end();
    if (!is_known || !region->second.is_drained) by_region[edge.region].push_back(&edge);
    if (!is_known || !setup.has_verdicts || region->second.verdict.state != wire::RegionHealthState::kDead)
      alive.push_back(&edge);
  }
  std::vector<std::uint64_t> hashes;
  hashes.reserve(setup.plan->hosts.size());
  for (const config::CheckedHost& host : setup.plan->hosts) hashes.push_back(hash_bytes(host.host));

  const bool has_other_regions =
      std::ranges::any_of(fleet.edges, [&](const auto& edge) { return edge.region != self->region; });
  for (const auto& entry : by_region) {
    const std::string& region = entry.first;
    const CheckingEdges& edges = entry.second;
    CheckingEdges checkers;
    std::copy_if(
        alive.begin(), alive.end(), std::back_inserter(checkers), [&](const wire::EdgeRecordView* edge) {
          return edge->region != region && (region != self->region || !unreachable.contains(edge->region));
        });
    const bool is_self_check =
        checkers.empty() && region == self->region && has_other_regions && setup.has_verdicts;
    if (checkers.empty()) checkers = edges;
    const bool has_own_https = std::any_of(edges.begin(), edges.end(), [](const wire::EdgeRecordView* edge) {
      return std::any_of(edge->addresses.begin(), edge->addresses.end(), is_https_check_url);
    });
    if (region == self->region && !has_own_https && !setup.own_tls_url.empty())
      assignment.shares.push_back(
          {{region, {setup.own_tls_url}, true}, share_of_hosts(setup, hashes, region, edges)});

    std::vector<std::size_t> hosts = share_of_hosts(setup, hashes, region, checkers);
    if (hosts.empty()) continue;
    std::vector<std::string> urls = client_urls_of(setup, region, edges);
    if (urls.empty()) {
      assignment.without_address += hosts.size();
      continue;
    }
    if (setup.has_verdicts) erase_failed_over_urls(fleet, region, urls);
    if (setup.has_verdicts) erase_urls_of_lost_family(fleet, *self, urls);
    if (urls.empty()) continue;
    const auto own = std::stable_partition(urls.begin(), urls.end(), [&](const std::string& url) {
      return std::find(self->addresses.begin(), self->addresses.end(), url) == self->addresses.end();
    });
    const auto own_count = static_cast<std::size_t>(urls.end() - own);
    assignment.shares.push_back(
        {{region, std::move(urls), false, own_count, is_self_check}, std::move(hosts)});
  }
  return assignment;
}

}  // namespace meridian::edge
