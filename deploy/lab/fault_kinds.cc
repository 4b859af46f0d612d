#include "deploy/lab/fault_kinds.h"

#include <algorithm>

namespace meridian::lab {

std::optional<FaultKind> parse_fault_kind(std::string_view name) {
  const auto* const found = std::find(std::begin(kFaultNames), std::end(kFaultNames), name);
  if (found == std::end(kFaultNames)) return std::nullopt;
  return static_cast<FaultKind>(found - std::begin(kFaultNames));
}

std::string_view fault_unavailable_reason(const LabLayout& layout, FaultKind kind, std::size_t region) {
  switch (kind) {
    case FaultKind::kIpv4Loss:
    case FaultKind::kIpv6Loss:
    case FaultKind::kObserverIpv6Loss:
      return layout.families[region].v4 > 0 && layout.families[region].v6 > 0
                 ? ""
                 : "does not have both IPv4 and IPv6 addresses";
    case FaultKind::kExpiredCertificate:
      return layout.world.https ? "" : "does not serve HTTPS; start the lab with --https";
    case FaultKind::kOrigin503:
      return layout.find_services(ServiceRole::kOrigin, region).empty() ? "has no origin" : "";
    case FaultKind::kControlKill:
      return layout.find_services(ServiceRole::kControl, region).empty() ? "has no control node" : "";
    default:
      return "";
  }
}

std::vector<std::string_view> injectable_fault_names(const LabLayout& layout, std::size_t region) {
  std::vector<std::string_view> names;
  for (std::size_t i = 0; i < std::size(kFaultNames); ++i) {
    if (fault_unavailable_reason(layout, static_cast<FaultKind>(i), region).empty())
      names.push_back(kFaultNames[i]);
  }
  return names;
}

}  // namespace meridian::lab
