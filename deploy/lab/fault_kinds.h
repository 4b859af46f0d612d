#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "deploy/lab/layout.h"
#include "deploy/lab/packet_filter.h"

namespace meridian::lab {

// The mechanisms by which the lab injects faults.
enum class FaultKind : std::uint8_t {
  kNetwork,
  kKill,
  kBrownout,
  kEdgeKill,
  kEdgeHang,
  kEdgeDrain,
  kErrors,
  kExpiredCertificate,
  kOrigin503,
  kDnsRestart,
  kControlKill
};

struct LabFault {
  FaultKind kind;
  std::optional<PacketFilter> filter;  // set for kNetwork
};

// Parses the name of a fault, or the dimensions of a network fault. Fails if the fault is unknown, or is not
// possible in this region.
[[nodiscard]] Result<LabFault> parse_lab_fault(const LabLayout& layout, std::string_view text,
                                               std::size_t region);

std::vector<std::string_view> injectable_fault_names(const LabLayout& layout, std::size_t region);

}  // namespace meridian::lab
