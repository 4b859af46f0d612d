#include "control-plane/health/observer_report.h"

#include <utility>

namespace meridian::control {

std::optional<ObserverReport> make_observer_report(std::string observer, std::string region,
                                                   const wire::HealthView& sight, std::int64_t age_ms) {
  // Allowance for network delay and busy machines.
  constexpr std::int64_t kGraceMs = 300;
  const auto again_ms = static_cast<std::int64_t>(sight.next_report_within_ms);
  if (age_ms > 3 * again_ms + kGraceMs) return std::nullopt;
  ObserverReport witness;
  witness.observer = std::move(observer);
  witness.region = std::move(region);
  // Reaching only this node proves little if origin requests fail, because the node may be colocated with the
  // edge.
  witness.has_external_connectivity = sight.nodes > 1 ? std::optional(true) : sight.reaches_origin;
  witness.is_late = age_ms > again_ms + kGraceMs;
  witness.observations = sight.regions;
  return witness;
}

}  // namespace meridian::control
