#include "tests/health/simulated/failover/fleet.h"

#include <algorithm>
#include <utility>

#include "lib/wire/region_drain.h"

namespace meridian::failover {
namespace {

constexpr std::int64_t kTickMs = 20;
constexpr std::size_t kNodes = 3;
constexpr std::size_t kMostServers = 3;
constexpr std::int64_t kMostWayMs = 50;
// Where a fleet of two regions has its third control node.
const std::string kElsewhere = "elsewhere";

std::vector<std::string> regions_of(const Edition& edition) {
  std::vector<std::string> names;
  for (std::size_t i = 1; i <= edition.regions; ++i) names.push_back(region_name(i));
  return names;
}

// One or two edges in each region.
std::vector<health::HealthObserverCandidate> edges_of(const Edition& edition, sim::Dice& dice) {
  std::vector<health::HealthObserverCandidate> members;
  for (const std::string& region : regions_of(edition)) {
    for (int i = dice.percent(20) ? 2 : 1; i > 0; --i)
      members.push_back({region + "-" + std::to_string(i), region});
  }
  return members;
}

}  // namespace

Fleet::Fleet(std::uint64_t seed, const Shape& shape, bool is_verbose)
    : world_(seed, is_verbose),
      dice_(seed, "fleet"),
      etcd_(world_),
      edition_{shape.regions, true, false, shape.ttl_s},
      story_(world_),
      log_watch_(etcd_, texts_, promises_, story_, std::int64_t{shape.ttl_s} * 1000),
      edges_(
          edges_of(edition_, dice_), [this](const wire::EdgeStatusReport& report) { return send(report); },
          dice_) {
  add_machines();
  fill_log();
  edges_.start(now_ms());
  for (const auto& node : nodes_) node->start(document());
  for (const auto& server : servers_) server->start(edition_, regions());
  world_.after(0, [this] { tick(); });
}

Fleet::~Fleet() = default;

std::vector<std::string> Fleet::regions() const { return regions_of(edition_); }

void Fleet::add_machines() {
  const auto machine = [this](const std::string& name, const std::string& region) -> sim::Machine& {
    const std::string ip = "10.0.0." + std::to_string(machines_.size() + 1);
    return *machines_.emplace_back(std::make_unique<sim::Machine>(world_, name, region, ip));
  };
  const std::vector<std::string> names = regions();
  for (std::size_t i = 0; i < kNodes; ++i) {
    const std::string region = i < names.size() ? names[i] : kElsewhere;
    nodes_.push_back(
        std::make_unique<ControlNode>(machine("control-" + std::to_string(i + 1), region), etcd_));
  }
  for (std::size_t i = 0; i < std::min(names.size(), kMostServers); ++i) {
    servers_.push_back(std::make_unique<NameServer>(
        machine("ns" + std::to_string(i + 1), names[i]),
        [this](const std::string& text) { return texts_.read(text); },
        [this](const NameServer& server) {
          const bool is_at_fault = promises_.is_disturbed(server.region());
          story_.add_breach(server.self().name,
                            promises_.broken_by(*server.zone(), server.edition(), is_at_fault));
        }));
    followed_.push_back(i);
  }
}

// The edges have joined.
void Fleet::fill_log() {
  for (const health::HealthObserverCandidate& edge : edges_.members()) {
    control::EdgeRecord record;
    record.name = edge.name;
    record.region = edge.region;
    record.token = control::JoinToken{std::string(64, 'a'), 1, ""};
    append("edge-added", control::make_edge_added_payload(record));
    record.seq = etcd_.leader().head.seq;
    record.serials = {"a1"}, record.key = std::string(64, 'b'), record.until_ms = 4'000'000'000'000;
    append("edge", control::make_edge_change_payload(record, control::EdgeChangeKind::kJoin));
  }
}

// As an operator's command: a node tries until it succeeds.
void Fleet::append(const std::string& kind, const std::string& payload) {
  const control::LogHead head = etcd_.leader().head;
  control::LogEntry entry;
  entry.seq = head.seq + 1;
  entry.prev = head.seq;
  entry.epoch = head.epoch;
  entry.time_ms = 1'700'000'000'000 + now_ms();
  entry.node = entry.author = "ops";
  entry.kind = kind;
  entry.payload = payload;
  etcd_.append(head, {entry});
}

void Fleet::pass(std::int64_t ms) { world_.run_until(world_.now_us() + ms * 1000); }

void Fleet::tick() {
  world_.after(kTickMs * 1000, [this] { tick(); });
  edges_.step(troubles_, now_ms());
  for (std::size_t i = 0; i < servers_.size(); ++i) {
    if (servers_[i]->runs()) serve(i);
  }
  log_watch_.read(now_ms());
}

std::uint64_t Fleet::send(const wire::EdgeStatusReport& report) {
  std::uint64_t nodes = 0;
  for (const auto& node : nodes_) {
    if (!node->runs() || !troubles_.reaches_control(report.region, node->region())) continue;
    ++nodes;
    if (troubles_.drops_edge_reports) continue;
    world_.after(dice_.between(2, kMostWayMs) * 1000, [node = node.get(), report] { node->hear(report); });
  }
  return nodes;
}

void Fleet::serve(std::size_t index) {
  NameServer& server = *servers_[index];
  const std::int64_t offset_ms = static_cast<std::int64_t>(index) * kTickMs;
  if (server.step(troubles_) || (now_ms() + offset_ms) % NameServer::kTellMs < kTickMs) {
    tell(server);
    server.count(troubles_);
  }
  if ((now_ms() + offset_ms) % NameServer::kCountMs < kTickMs) server.count(troubles_);
  follow(index);
}

void Fleet::tell(NameServer& from) {
  const wire::ObserverHealthReport sight = from.sight(troubles_);
  for (const auto& to : servers_) {
    if (to.get() == &from || !troubles_.is_open(from.region(), to->region())) continue;
    world_.after(dice_.between(2, kMostWayMs) * 1000, [this, to = to.get(), self = from.self(), sight] {
      if (!to->runs()) return;
      to->hear(self, sight);
      to->count(troubles_);
    });
  }
}

// Another node when that one is silent.
void Fleet::follow(std::size_t index) {
  NameServer& server = *servers_[index];
  const ControlNode& node = *nodes_[followed_[index]];
  const auto state = troubles_.reaches_control(server.region(), node.region()) ? node.state() : nullptr;
  if (state == nullptr) followed_[index] = (followed_[index] + 1) % nodes_.size();
  server.follow(state, node.is_current(), edition_);
}

// Which nodes reach the store, and whether it decides. Its servers stand beside the nodes.
void Fleet::set_ways() {
  std::size_t together = 0;
  for (const auto& node : nodes_) together += troubles_.serves(node->region()) ? 1 : 0;
  etcd_.set_quorum(2 * together > nodes_.size() && !troubles_.has_no_quorum);
  for (const auto& node : nodes_) node->set_cut_off(troubles_.apart.contains(node->region()));
}

void Fleet::kill(const std::string& region) {
  story_.tell("kill " + region);
  promises_.disturb(region);
  troubles_.dead.insert(region);
  for (const auto& node : nodes_) {
    if (node->region() == region) node->crash();
  }
  for (const auto& server : servers_) {
    if (server->region() == region) server->crash();
  }
  set_ways();
}

void Fleet::part(const std::string& region) {
  story_.tell("part " + region);
  promises_.disturb(region);
  troubles_.apart.insert(region);
  set_ways();
}

void Fleet::cut(const std::string& a, const std::string& b) {
  story_.tell("cut " + a + " " + b);
  troubles_.cut.insert(std::minmax(a, b));
}

void Fleet::sicken(const std::string& region) {
  story_.tell("sicken " + region);
  promises_.disturb(region);
  troubles_.ill.insert(region);
}

void Fleet::silence(const std::string& region) {
  story_.tell("silence " + region);
  troubles_.unheard.insert(region);
}

void Fleet::heal() {
  story_.tell("heal");
  edges_.restart(std::exchange(troubles_, {}).dead, now_ms());
  for (const auto& server : servers_) server->start(edition_, regions());
  start_nodes();
  set_ways();
}

void Fleet::revive(const std::string& region) {
  story_.tell("revive " + region);
  troubles_.dead.erase(region);
  edges_.restart({region}, now_ms());
  for (const auto& server : servers_) {
    if (server->region() == region) server->start(edition_, regions());
  }
  start_nodes();
  set_ways();
}

void Fleet::start_nodes() {
  for (const auto& node : nodes_) {
    if (!troubles_.dead.contains(node->region())) node->start(document());
  }
}

void Fleet::lose_quorum() {
  story_.tell("etcd has no quorum");
  troubles_.has_no_quorum = true;
  set_ways();
}

void Fleet::stop_leader() {
  for (const auto& node : nodes_) {
    if (!node->leads()) continue;
    story_.tell("stop " + node->machine().name());
    node->crash();
  }
}

std::size_t Fleet::living() const {
  const std::vector<std::string> names = regions();
  return static_cast<std::size_t>(std::count_if(
      names.begin(), names.end(), [&](const std::string& region) { return troubles_.serves(region); }));
}

std::string Fleet::leads_from() const {
  for (const auto& node : nodes_) {
    if (node->leads()) return node->region();
  }
  return {};
}

void Fleet::drain(const std::string& region, std::int64_t for_ms) {
  if (!etcd_.has_quorum()) return;
  story_.tell("drain " + region);
  promises_.disturb(region);
  const std::int64_t until_ms = machines_.front()->clock().wall_ms() + for_ms;
  append(std::string(wire::kRegionDrainKind), serialize(wire::RegionDrain{region, true, until_ms}));
}

void Fleet::publish(const Edition& edition) {
  story_.tell("another document");
  if (edition.has_third != edition_.has_third) promises_.disturb(region_name(3));
  edition_ = edition;
  for (const auto& node : nodes_) {
    world_.after(dice_.between(1, 300) * 1000, [this, node = node.get()] { node->use(document()); });
  }
}

void Fleet::set_clock(std::size_t node, std::int64_t by_ms) {
  story_.tell("clock of " + nodes_[node]->machine().name() + " by " + std::to_string(by_ms) + " ms");
  nodes_[node]->machine().clock().jump_wall_ms(by_ms);
}

void Fleet::restart_name_server(std::size_t server) {
  NameServer& chosen = *servers_[server % servers_.size()];
  if (!chosen.runs()) return;
  story_.tell("restart " + chosen.self().name);
  chosen.crash();
  chosen.start(edition_, regions());
}

std::string Fleet::answers_with(const std::string& region) const {
  for (const auto& server : servers_) {
    if (!troubles_.serves(server->region())) continue;
    const std::string sent = Promises::still_sent_to(region, *server->zone(), server->edition());
    if (!sent.empty()) return server->self().name + ": " + sent;
  }
  return {};
}

std::string Fleet::away_from_home() const {
  for (const auto& server : servers_) {
    if (!troubles_.serves(server->region())) continue;
    const std::string away = Promises::away_from_home(*server->zone(), server->edition());
    if (!away.empty()) return server->self().name + ": " + away;
  }
  return {};
}

std::string Fleet::map_with(const std::string& region) const {
  const steering::SteeringMap* const map = log_watch_.map();
  return map == nullptr ? "there is no map" : Promises::still_sent_to(region, *map);
}

}  // namespace meridian::failover
