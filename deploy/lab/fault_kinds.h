#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "deploy/lab/layout.h"

// The faults that the lab can inject.
namespace meridian::lab {

enum class FaultKind : std::uint8_t {
  kKill,
  kPartition,
  kBrownout,
  kEdgeKill,
  kEdgeHang,
  kEdgeDrain,
  kIpv4Loss,
  kIpv6Loss,
  kObserverIpv6Loss,
  kOriginCut,
  kErrors,
  kExpiredCertificate,
  kOrigin503,
  kDnsRestart,
  kControlKill
};

// Fault names, indexed by FaultKind.
inline constexpr std::string_view kFaultNames[] = {
    "kill",       "partition",           "brownout",   "edge-kill",          "edge-hang",
    "edge-drain", "ipv4-loss",           "ipv6-loss",  "observer-ipv6-loss", "origin-cut",
    "errors",     "expired-certificate", "origin-503", "dns-restart",        "control-kill"};

std::optional<FaultKind> parse_fault_kind(std::string_view name);
// Returns why the fault cannot be injected in this region, such as "has no origin", or "" if it can.
std::string_view fault_unavailable_reason(const LabLayout& layout, FaultKind kind, std::size_t region);
std::vector<std::string_view> injectable_fault_names(const LabLayout& layout, std::size_t region);

}  // namespace meridian::lab
