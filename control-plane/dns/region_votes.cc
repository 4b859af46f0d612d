#include "control-plane/dns/region_votes.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "config/origin_addresses.h"
#include "control-plane/dns/kept_state.h"
#include "control-plane/observer/health_orders.h"
#include "control-plane/observer/node_witnesses.h"

namespace meridian::name_server {
namespace {

std::string folder_of(const config::DnsConfig& config) {
  if (!config.observe->data_folder.empty()) return config.observe->data_folder;
  return config.control ? config.control->data_folder : std::string();
}

// Without a control plane nobody knows the edges of a region.
std::vector<probe::ObservedEdge> doors(const config::FleetConfig& fleet,
                                       const config::DnsObserveConfig& config) {
  std::vector<probe::ObservedEdge> doors;
  for (const config::FleetRegionConfig& region : fleet.regions) {
    probe::ObservedEdge& door = doors.emplace_back(probe::ObservedEdge{region.name, region.name, {}});
    for (SocketAddress address : region.addresses) {
      address.set_port(static_cast<std::uint16_t>(config.port));
      door.addresses.push_back((config.tls ? "https://" : "http://") + address.to_string());
    }
  }
  return doors;
}

}  // namespace

Result<std::unique_ptr<RegionVotes>> RegionVotes::create(const config::DnsConfig& config, Parts parts) {
  std::unique_ptr<RegionVotes> votes(new RegionVotes(config, std::move(parts)));
  RegionVotes* const self = votes.get();
  const std::string& own_secret = config.observe->secret_file;
  auto observer = control::open_observer(
      "meridian-dns", *config.observe, own_secret.empty() ? config.cookie_secret_file : own_secret,
      {.loop = self->parts_.loop, .news = [self] { self->count(); }, .say = self->parts_.say});
  if (!observer) return Failure(observer.error());
  self->observer_ = *std::move(observer);
  if (self->folder_.empty()) return votes;
  const Result<std::vector<wire::Verdict>> kept = read_own_verdicts(self->folder_);
  if (!kept) return Failure(kept.error());
  self->own_.adopt(*kept, self->parts_.loop.clock().mono_ms());
  return votes;
}

RegionVotes::RegionVotes(const config::DnsConfig& config, Parts parts)
    : config_(*config.observe),
      has_control_(config.control.has_value()),
      folder_(folder_of(config)),
      reach_(config::origin_rules(config.listen.front().address, config.observe->allow_origins)),
      parts_(std::move(parts)),
      timer_(parts_.loop, [this] { count(); }) {}

void RegionVotes::use(const config::FleetConfig& fleet) {
  std::optional<control::HealthOrders> orders = control::health_orders(fleet);
  regions_.clear();
  timer_.cancel();
  if (!orders) {
    parts_.say(
        "the fleet's document has no `health`, so `observe` has no effect; add `health: {}` to the document");
    return observer_->use(std::nullopt, {});
  }
  for (const config::FleetRegionConfig& region : fleet.regions) regions_.push_back(region.name);
  if (!has_control_) {
    orders->region_addresses.clear();
    observer_->use_edges(doors(fleet, config_));
  }
  control::use(orders, reach_, *observer_);
  own_.use_interval(orders->rules.interval_ms);
  timer_.arm(kTickMs);
}

void RegionVotes::use_leaders(std::vector<wire::Verdict> verdicts) {
  // Each stream begins with all of them again. Only new ones overrule what was found here since.
  std::vector<wire::Verdict> news;
  std::copy_if(verdicts.begin(), verdicts.end(), std::back_inserter(news), [this](const wire::Verdict& each) {
    return std::find(leaders_.begin(), leaders_.end(), each) == leaders_.end();
  });
  leaders_ = std::move(verdicts);
  own_.adopt(news, parts_.loop.clock().mono_ms());
  tell();
}

void RegionVotes::count() {
  if (regions_.empty()) return;
  timer_.arm(kTickMs);
  own_.count(control::witnesses_of(*observer_), regions_, parts_.loop.clock().mono_ms());
  if (parts_.hears_leader()) own_.heed(leaders_);
  tell();
}

std::vector<wire::Verdict> RegionVotes::verdicts() const {
  return own_.with(leaders_, parts_.hears_leader());
}

// What this node goes by, and on standard error why.
void RegionVotes::tell() {
  std::vector<wire::Verdict> verdicts = this->verdicts();
  if (verdicts != told_) {
    told_ = std::move(verdicts);
    parts_.changed(told_);
  }
  std::vector<wire::Verdict> own = own_.all();
  if (own == kept_) return;
  for (const wire::Verdict& verdict : own) {
    if (std::find(kept_.begin(), kept_.end(), verdict) != kept_.end()) continue;
    std::string why;
    for (const wire::Vote& vote : verdict.votes) {
      if (!vote.why.empty()) why.append(why.empty() ? ": " : "; ").append(vote.why);
    }
    parts_.say("observers find region " + verdict.region + " " +
               (verdict.state == wire::RegionState::kDead ? "dead" + why : "alive"));
  }
  kept_ = std::move(own);
  if (folder_.empty()) return;
  if (const Result<void> kept = keep_own_verdicts(folder_, kept_); !kept)
    parts_.say("cannot save the list of dead regions for the next start: " + kept.error().context);
}

void RegionVotes::report(stats::Scrape& scrape) const {
  using stats::Sourced;
  for (const std::string& region : regions_) {
    const auto verdict = std::find_if(told_.begin(), told_.end(),
                                      [&](const wire::Verdict& each) { return each.region == region; });
    const bool is_dead = verdict != told_.end() && verdict->state == wire::RegionState::kDead;
    scrape.set(Sourced::kDnsRegionDead, is_dead ? 1 : 0, {region});
  }
  if (observer_->neighbours() == nullptr) return;
  for (const auto& [address, is_heard] : observer_->neighbours()->presence())
    scrape.set(Sourced::kDnsNeighbours, is_heard ? 1 : 0, {address});
}

}  // namespace meridian::name_server
