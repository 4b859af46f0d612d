#include "control-plane/dns/neighbour_discovery.h"

#include <algorithm>
#include <utility>

#include "control-plane/dns/control_clients.h"
#include "control-plane/dns/saved_state.h"

namespace meridian::name_server {

Result<std::unique_ptr<NeighbourDiscovery>> NeighbourDiscovery::create(
    EventLoop& loop, const config::DnsConfig& config, std::shared_ptr<ControlNodeAddresses> addresses,
    probe::GossipingHealthObserver& observer, Logger logger) {
  std::unique_ptr<NeighbourDiscovery> self(new NeighbourDiscovery(loop, config, observer, std::move(logger)));
  auto clients = make_control_clients(loop, *self->resolver_, self->config_, std::move(addresses));
  if (!clients) return Failure(clients.error());
  self->clients_ = *std::move(clients);
  Result<std::string> saved = read_observer_group(self->config_.data_folder);
  if (!saved) return Failure(saved.error());
  self->saved_ = *std::move(saved);
  // Ignore a missing or corrupt saved group; the next registration round rewrites the file.
  Result<probe::ObserverDiscoveryResponse> group = probe::parse_observer_group(self->saved_);
  if (group && !group->secret.empty()) self->apply_observer_group(*std::move(group));
  return self;
}

NeighbourDiscovery::NeighbourDiscovery(EventLoop& loop, const config::DnsConfig& config,
                                       probe::GossipingHealthObserver& observer, Logger logger)
    : loop_(loop),
      config_(*config.control),
      observer_(observer),
      logger_(std::move(logger)),
      resolver_(Resolver::create(loop, {})),
      timer_(loop, [this] { begin_registration_round(); }) {}

void NeighbourDiscovery::set_fleet_config(const config::FleetConfig& fleet) {
  if (!fleet.health || !fleet.steering) return timer_.cancel();
  listed_.clear();
  for (const config::NameServerConfig& server : fleet.steering->name_servers)
    listed_.insert(listed_.end(), server.addresses.begin(), server.addresses.end());
  if (!timer_.is_armed()) timer_.arm(1);
}

void NeighbourDiscovery::begin_registration_round() {
  if (pending_ > 0) end_registration_round();
  timer_.arm(kRoundMs);
  source_ = {};
  for (const SocketAddress& each : listed_) {
    if (own_ips_.contains(each.ip()) && (!source_.is_valid() || source_.family() != AF_INET)) source_ = each;
  }
  static_cast<void>(reload_api_token(config_, *clients_));
  clients_->align(nodes_);
  pending_ = nodes_.size();
  for (auto& [index, node] : nodes_) send_registration(node, clients_->client_at(index).server());
}

// Registers this name server with a control node. The control node accepts only source addresses listed in
// `steering.name_servers`.
//
// A multihomed host may have to bind to its listed address. But that address may have no route to a control
// node on a private network. Attempts therefore alternate between binding and not binding until one succeeds.
void NeighbourDiscovery::send_registration(ControlNode& node, http::ServerEndpoint server) {
  // On a slow path, a new connection takes longer than a round.
  if (std::exchange(node.is_waiting, true)) return;
  node.request.reset();
  if (node.client != nullptr && (!node.answer || node.answer->secret.empty()))
    node.binds_source = !node.binds_source;
  node.answer.reset();
  server.source = node.binds_source ? source_ : SocketAddress();
  if (node.client == nullptr || node.client->server().source.ip() != server.source.ip())
    node.client = std::make_unique<http::HttpClient>(loop_, *resolver_, server);
  http::ClientRequest request;
  request.method = "POST";
  request.target = "/v1/observers";
  request.fields = clients_->request_headers();
  http::append_field(request.fields, "Content-Type", "application/json");
  request.timeout_ms = config_.timeout_ms;
  request.body =
      probe::serialize_observer_registration(group_.secret.empty() ? std::uint16_t{0} : group_.self.port());
  node.request =
      node.client->send(std::move(request), [this, &node](const Result<http::ClientResponse>& response) {
        on_registration_response(node, response);
      });
}

void NeighbourDiscovery::on_registration_response(ControlNode& node,
                                                  const Result<http::ClientResponse>& response) {
  node.is_waiting = false;
  if (response && response->status == 404) log_no_neighbours("the control plane runs an older release");
  if (response && response->status == 200) {
    Result<probe::ObserverDiscoveryResponse> group = probe::parse_observer_group(response->body);
    if (group)
      node.answer = *std::move(group);
    else
      log_no_neighbours("cannot read the control plane's list of observers: " + group.error().context);
  }
  if (--pending_ == 0) end_registration_round();
}

void NeighbourDiscovery::end_registration_round() {
  pending_ = 0;
  std::vector<probe::ObserverDiscoveryResponse> admissions;
  const ControlNode* refusal = nullptr;
  for (const auto& [index, node] : nodes_) {
    if (!node.answer) continue;
    if (!node.answer->secret.empty())
      admissions.push_back(*node.answer);
    else if (node.answer->is_complete)
      refusal = &node;
  }
  if (admissions.empty()) {
    if (refusal == nullptr) return;
    // Leave the group of name servers only if the rejected request came from our address in
    // `steering.name_servers`, or if we have no such address. A rejection of the host's default source
    // address proves nothing.
    if (refusal->binds_source || !source_.is_valid()) apply_observer_group({});
    return log_no_neighbours(refusal->answer.value_or(probe::ObserverDiscoveryResponse()).refusal);
  }
  // Control nodes may see different addresses for this node. Prefer the address already in use.
  std::stable_partition(admissions.begin(), admissions.end(),
                        [this](const auto& each) { return each.self == group_.self; });
  probe::ObserverDiscoveryResponse merged = admissions.front();
  for (const probe::ObserverDiscoveryResponse& each : admissions) {
    merged.members.insert(merged.members.end(), each.members.begin(), each.members.end());
    merged.is_complete = merged.is_complete || each.is_complete;
  }
  // A neighbour that has lost the control plane cannot register, and needs the others' votes most. It stays
  // while the configuration lists it, unless another process has taken its address.
  for (const SocketAddress& known : group_.members) {
    const bool is_replaced = std::ranges::count(merged.members, known.ip(), &SocketAddress::ip) > 0;
    const bool is_listed = std::ranges::count(listed_, known.ip(), &SocketAddress::ip) > 0;
    if (!merged.is_complete || (is_listed && !is_replaced)) merged.members.push_back(known);
  }
  const std::uint16_t registered_port = merged.self.port();
  apply_observer_group(std::move(merged));
  if (!group_.secret.empty() && group_.self.port() != registered_port && timer_.is_armed()) timer_.arm(1);
}

void NeighbourDiscovery::apply_observer_group(probe::ObserverDiscoveryResponse group) {
  if (group.secret.empty()) {
    observer_.close_gossip_socket();
  } else if (group.secret == group_.secret && group.self.ip() == group_.self.ip()) {
    group.self = group_.self;
  } else if (const Result<std::uint16_t> port = open_socket(group)) {
    group.self.set_port(*port);
    has_reported_alone_ = false;
    logger_.info("observing with other name servers at UDP address " + group.self.to_string());
  } else {
    group_ = {};
    return log_no_neighbours(port.error().context);
  }
  std::vector<SocketAddress>& members = group.members;
  std::erase_if(members,
                [&](const auto& each) { return each == group.self || each.family() != group.self.family(); });
  std::sort(members.begin(), members.end(),
            [](const auto& a, const auto& b) { return a.to_string() < b.to_string(); });
  members.erase(std::unique(members.begin(), members.end()), members.end());
  members.resize(std::min(members.size(), probe::ObserverDiscoveryResponse::kMaxMembers));
  group.is_complete = true;
  group_ = std::move(group);
  observer_.set_neighbours(group_.members);
  std::string text = group_.secret.empty() ? std::string() : serialize(group_);
  if (text == saved_) return;
  saved_ = std::move(text);
  writes_.save("the neighbours", [this] { return save_observer_group(config_.data_folder, saved_); });
}

// Opens the UDP socket for the neighbours, preferably on the port that they already know. Falls back to the
// wildcard address, because the public address is not local behind one-to-one NAT. Falls back to any port,
// because another node on this host may use the default port.
Result<std::uint16_t> NeighbourDiscovery::open_socket(const probe::ObserverDiscoveryResponse& group) {
  const Result<probe::GossipMessageCipher> seal = probe::GossipMessageCipher::parse(group.secret);
  if (!seal) return Failure(seal.error());
  const SocketAddress any = *SocketAddress::from_ip(group.self.family() == AF_INET6 ? "::" : "0.0.0.0", 0);
  const std::uint16_t preferred = group.self.port() == 0 ? kDefaultPort : group.self.port();
  Result<void> opened;
  for (const std::uint16_t port : {preferred, std::uint16_t{0}}) {
    for (SocketAddress address : {group.self, any}) {
      address.set_port(port);
      opened = observer_.open_gossip_socket(address, *seal);
      if (opened) return observer_.gossip()->address().port();
    }
  }
  return Failure(opened.error());
}

void NeighbourDiscovery::log_no_neighbours(const std::string& why) {
  if (group_.secret.empty() && !std::exchange(has_reported_alone_, true))
    logger_.warning("observing without neighbours: " + why);
}

}  // namespace meridian::name_server
