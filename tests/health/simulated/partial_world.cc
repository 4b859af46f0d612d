#include "tests/health/simulated/partial_world.h"

#include <array>
#include <map>
#include <utility>

#include "config/derived/probed_sites.h"
#include "lib/base/check.h"
#include "lib/http/endpoints/server.h"
#include "lib/probe/observer_thread.h"
#include "lib/probe/probe_answer.h"
#include "tests/health/simulated/failover/atlas.h"

namespace meridian::partial {
namespace {

constexpr std::int64_t kCountMs = 100;

std::string name_of_region(std::size_t region) { return failover::region_name(region + 1); }

std::shared_ptr<const config::FleetZoneConfig> load_document(std::size_t regions) {
  constexpr std::array<std::string_view, 3> kCountries = {"DE", "US", "SG"};
  std::string text = "regions:\n";
  for (std::size_t region = 0; region < regions; ++region) {
    text.append("  - { name: ")
        .append(name_of_region(region))
        .append(", country: ")
        .append(kCountries[region]);
    for (std::size_t i = 0; i < kAddresses; ++i)
      text.append(i == 0 ? ", addresses: [\"" : ", \"").append(Address{region, i}.text()) += '"';
    text += "] }\n";
  }
  text +=
      R"(steering:
  zone: cdn.test
  ttl: 2s
  name_servers: [ { name: ns1.cdn.test, addresses: [192.0.2.53] } ]
health: {}
sites:
  - { name: shop, hosts: [shop.test], origins: [ { url: "http://192.0.2.99" } ] }
  - { name: blog, hosts: [blog.test], origins: [ { url: "http://192.0.2.99" } ] }
)";
  Result<config::FleetZoneConfig> document = config::parse_fleet_zone_config(text, "fleet.yaml");
  CHECK(document.has_value());
  return std::make_shared<const config::FleetZoneConfig>(*std::move(document));
}

}  // namespace

// The last byte has the region and the index.
std::string Address::text() const {
  const std::size_t last = region * kAddresses + index + 1;
  return is_ipv6() ? SocketAddress::from_ip("2001:db8::0.0.0." + std::to_string(last), 0)->ip()
                   : "10.1.0." + std::to_string(last);
}

class PartialWorld::Edge final : private http::ServerConnectionOwner {
 public:
  Edge(PartialWorld& world, Address at)
      : address(at),
        machine(world.machines_.emplace_back(world.world_, at.text(), name_of_region(at.region), at.text())),
        world_(world),
        network_(world.internet_, machine),
        loop_(machine, network_) {
    world.internet_.add(machine);
    world.internet_.listen(machine, 80, *loop_, [this](std::unique_ptr<Stream> stream) {
      if (world_.faults_.dead.contains(address)) return;
      auto connection = http::ServerConnection::create(*loop_, std::move(stream), {}, *this);
      http::ServerConnection* const key = connection.get();
      connections_.emplace(key, std::move(connection));
    });
  }
  ~Edge() { std::exchange(connections_, {}).clear(); }
  Edge(const Edge&) = delete;
  Edge& operator=(const Edge&) = delete;

  const Address address;
  sim::Machine& machine;

 private:
  void on_request(http::Exchange& exchange) override {
    const Faults& faults = world_.faults_;
    const bool is_failing = faults.failing.contains(address);
    http::OutgoingResponseHead start;
    if (exchange.request().authority == probe::kHealthProbeHost) {
      wire::EdgeHealthHeader condition{faults.draining.contains(address), {}};
      if (is_failing || faults.origin_error_percent > 0)
        condition.failing_sites = {
            config::site_host_hash(world_.document_->fleet.sites.front().hosts.front())};
      probe::HostFilter hosts;
      hosts.add_all_patterns();
      return probe::answer_health_probe(exchange, condition, &hosts);
    }
    ++world_.site_requests_;
    if (is_failing || machine.dice().percent(faults.origin_error_percent)) start.status = 502;
    start.has_length = true;
    exchange.send_head(start);
    exchange.finish();
  }
  std::string_view on_bad_request(const http::BadRequest&, const SocketAddress&) override { return {}; }
  void on_connection_closed(http::ServerConnection& connection) override { connections_.erase(&connection); }

  PartialWorld& world_;
  sim::SimNetwork network_;
  sim::SteppedLoop loop_;
  std::map<http::ServerConnection*, std::unique_ptr<http::ServerConnection>> connections_;
};

// A name server as an observer.
struct PartialWorld::Node {
  Node(PartialWorld& world, std::size_t region)
      : machine(world.machines_.emplace_back(world.world_, "ns-" + name_of_region(region),
                                             name_of_region(region), "10.2.0." + std::to_string(region + 1))),
        network(world.internet_, machine),
        loop(machine, network),
        observer(*probe::RegionHealthObserver::create(
            {*loop, "meridian-dns", machine.name(), nullptr, [] {}, [](const std::string&) {}})) {
    world.internet_.add(machine);
  }
  sim::Machine& machine;
  sim::SimNetwork network;
  sim::SteppedLoop loop;
  std::unique_ptr<probe::RegionHealthObserver> observer;
};

PartialWorld::PartialWorld(std::uint64_t seed, std::size_t regions)
    : regions_(regions), world_(seed, false), document_(load_document(regions)) {
  probe::ObserverConfig orders;
  orders.address_rules = std::make_shared<const OutboundAddressRules>(OutboundAddressRules::Options{});
  orders.sites = config::build_probed_sites(document_->fleet);
  for (std::size_t region = 0; region < regions; ++region) {
    const std::string name = name_of_region(region);
    for (std::size_t i = 0; i < kAddresses; ++i)
      edges_.push_back(std::make_unique<Edge>(*this, Address{region, i}));
    nodes_.push_back(std::make_unique<Node>(*this, region));
    orders.edges.push_back({name + "-1", name, {"http://edge.invalid"}});
    orders.region_addresses[name] = document_->fleet.regions[region].addresses;
    orders.nodes.push_back({nodes_.back()->machine.name(), name});
  }
  for (const auto& node : nodes_) node->observer->configure(orders);
  const auto take = [this](std::shared_ptr<const name_server::Zone> zone) {
    zone_ = std::move(zone);
    ++zones_made_;
  };
  zones_ = std::make_unique<name_server::ZoneUpdater>(*nodes_.front()->loop, take,
                                                      name_server::ZoneUpdater::BuildMode::kLoop);
  zones_->set_input_and_rebuild(failover::places());
  zones_->set_input_and_rebuild(document_);
  zones_->build_first_zone();
  world_.after(0, [this] { count(); });
}

// A machine that is down sends nothing when its streams are destroyed.
PartialWorld::~PartialWorld() {
  for (sim::Machine& machine : machines_) machine.set_up(false);
}

void PartialWorld::set(Faults faults) {
  faults_ = std::move(faults);
  internet_.unblock_all();
  for (const auto& edge : edges_) {
    for (std::size_t region = 0; region < regions_; ++region) {
      const bool lacks_route =
          edge->address.is_ipv6() && edge->address.region != region && faults_.without_ipv6.contains(region);
      if (lacks_route || faults_.hung.contains(edge->address))
        internet_.block(edge->machine, nodes_[region]->machine);
    }
  }
}

void PartialWorld::pass(std::int64_t ms) { world_.run_until(world_.now_us() + ms * 1000); }

void PartialWorld::count() {
  world_.after(kCountMs * 1000, [this] { count(); });
  std::vector<verdicts::ObserverReport> witnesses;
  std::vector<std::string> regions;
  for (const auto& node : nodes_) {
    const sim::Machine& machine = node->machine;
    witnesses.push_back({machine.name(), machine.region(), true, false,
                         probe::extract_observations(node->observer->region_statuses()), false,
                         node->observer->network().connectivity});
    regions.push_back(machine.region());
  }
  if (verdicts_.count_votes(witnesses, regions, world_.now_us() / 1000))
    zones_->set_input_and_rebuild(verdicts());
}

std::set<Address> PartialWorld::answer(const std::string& site, std::size_t near, bool is_ipv6) const {
  const name_server::GeoDnsAnswers& steered =
      *zone_->find_exact_name(dns::DomainName::parse(site + ".cdn.test")->wire_format())->steered;
  const name_server::AddressFamilyAnswers& family = is_ipv6 ? steered.v6 : steered.v4;
  const std::uint16_t chosen =
      family.clients->find_answer_index(failover::all_clients()[2 * near].address).answer;
  const std::string& records = family.answers[chosen].records;
  const std::size_t record_bytes = is_ipv6 ? 28 : 16;
  std::set<Address> addresses;
  for (std::size_t end = record_bytes; end <= records.size(); end += record_bytes) {
    const auto number = static_cast<std::size_t>(records[end - 1] - 1);
    addresses.insert({number / kAddresses, number % kAddresses});
  }
  return addresses;
}

}  // namespace meridian::partial
