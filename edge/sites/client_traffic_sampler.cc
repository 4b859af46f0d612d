#include "edge/sites/client_traffic_sampler.h"

#include "lib/geo/areas.h"

namespace meridian::edge {
namespace {

// No atomic read-modify-write is needed, because only one thread writes.
void add(std::atomic<std::uint64_t>& to, std::uint64_t number) {
  to.store(to.load(std::memory_order_relaxed) + number, std::memory_order_relaxed);
}

}  // namespace

ClientTrafficSampler::ClientTrafficSampler(const std::atomic<bool>& is_wanted)
    : is_wanted_(is_wanted), cells_(std::make_unique<AreaCounters[]>(geo::all_areas().size())) {}

// Randomizes the sampling interval. If pages always load the same number of resources, a fixed interval could
// always sample the same one.
bool ClientTrafficSampler::schedule_next_sample(std::uint64_t& left) {
  random_ = random_ * 6364136223846793005U + 1442695040888963407U;
  left = 1 + (random_ >> 33U) % (2 * kSampleInterval - 1);
  return is_wanted_.load(std::memory_order_relaxed);
}

ClientTrafficSampler::AreaCounters* ClientTrafficSampler::counters_for(const geo::GeoLocation& client) {
  if (client.country.is_unknown() && !client.coordinates) return nullptr;
  return &cells_[geo::nearest_area(client.country, client.coordinates)];
}

void ClientTrafficSampler::record_request_sample(const geo::GeoLocation& client) {
  if (AreaCounters* const cell = counters_for(client)) add(cell->requests, kSampleInterval);
}

void ClientTrafficSampler::record_rtt_sample(const geo::GeoLocation& client, std::uint64_t us) {
  AreaCounters* const cell = us == 0 ? nullptr : counters_for(client);
  if (cell == nullptr) return;
  add(cell->round_trips, 1);
  add(cell->round_trips_us, us);
}

void ClientTrafficSampler::add_totals_to(std::vector<AreaTotals>& areas) const {
  areas.resize(geo::all_areas().size());
  for (std::size_t i = 0; i < areas.size(); ++i) {
    areas[i].requests += cells_[i].requests.load(std::memory_order_relaxed);
    areas[i].round_trips += cells_[i].round_trips.load(std::memory_order_relaxed);
    areas[i].round_trips_us += cells_[i].round_trips_us.load(std::memory_order_relaxed);
  }
}

}  // namespace meridian::edge
