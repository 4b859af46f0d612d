#include "deploy/lab/fault_kinds.h"

#include <string>

#include "deploy/lab/command_tokenizer.h"

namespace meridian::lab {
namespace {

struct NamedFault {
  std::string_view name;
  FaultKind kind;
  std::string_view dimensions = {};  // of a network fault; a final "port=" stands for the clients' port
};

constexpr NamedFault kNamedFaults[] = {
    {"kill", FaultKind::kKill},
    {"partition", FaultKind::kNetwork, "loss=100%"},
    {"brownout", FaultKind::kBrownout},
    {"edge-kill", FaultKind::kEdgeKill},
    {"edge-hang", FaultKind::kEdgeHang},
    {"edge-drain", FaultKind::kEdgeDrain},
    {"ipv4-loss", FaultKind::kNetwork, "direction=in,protocol=tcp,port=80+443,family=ipv4"},
    {"ipv6-loss", FaultKind::kNetwork, "direction=in,protocol=tcp,port=80+443,family=ipv6"},
    {"observer-ipv6-loss", FaultKind::kNetwork,
     "direction=out,towards=regions,protocol=tcp,family=ipv6,reject=no-route"},
    {"origin-cut", FaultKind::kNetwork, "towards=origins"},
    {"errors", FaultKind::kErrors},
    {"expired-certificate", FaultKind::kExpiredCertificate},
    {"origin-503", FaultKind::kOrigin503},
    {"dns-restart", FaultKind::kDnsRestart},
    {"control-kill", FaultKind::kControlKill},
    {"closed-port", FaultKind::kNetwork, "direction=in,port="},
    {"packet-loss", FaultKind::kNetwork, "loss=30%"},
    {"mtu-black-hole", FaultKind::kNetwork, "larger-than=1280"},
    {"lost-egress", FaultKind::kNetwork, "direction=out"}};

// Returns why the fault cannot be injected in this region, such as "has no origin", or "" if it can.
std::string_view fault_unavailable_reason(const LabLayout& layout, const NamedFault& fault,
                                          std::size_t region) {
  const bool is_dual_stack = layout.families[region].v4 > 0 && layout.families[region].v6 > 0;
  if (fault.dimensions.find("family=") != std::string_view::npos && !is_dual_stack)
    return "does not have both IPv4 and IPv6 addresses";
  switch (fault.kind) {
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

Result<LabFault> parse_dimensions(const LabLayout& layout, std::string_view text, std::size_t region) {
  Result<config::NetworkFault> fault = config::parse_network_fault(text);
  if (!fault) return Failure(fault.error());
  Result<PacketFilter> filter = PacketFilter::create(layout, region, *std::move(fault));
  if (!filter) return Failure(filter.error());
  return LabFault{FaultKind::kNetwork, *std::move(filter)};
}

}  // namespace

Result<LabFault> parse_lab_fault(const LabLayout& layout, std::string_view text, std::size_t region) {
  if (config::has_network_fault_syntax(text)) return parse_dimensions(layout, text, region);
  std::string names;
  for (const NamedFault& fault : kNamedFaults) {
    names.append(fault.name).append(", ");
    if (fault.name != text) continue;
    if (const std::string_view why = fault_unavailable_reason(layout, fault, region); !why.empty()) {
      return fail(
          ErrorCode::kRefused, ErrorSource::kOperator,
          std::string(text) + " is not possible: " + layout.network_names[region] + " " + std::string(why));
    }
    if (fault.kind != FaultKind::kNetwork) return LabFault{fault.kind, std::nullopt};
    std::string dimensions(fault.dimensions);
    if (dimensions.ends_with("port=")) dimensions += std::to_string(layout.port());
    return parse_dimensions(layout, dimensions, region);
  }
  return unexpected_word_error(text, "one of " + names + "or dimensions such as port=443,loss=30%");
}

std::vector<std::string_view> injectable_fault_names(const LabLayout& layout, std::size_t region) {
  std::vector<std::string_view> names;
  for (const NamedFault& fault : kNamedFaults) {
    if (fault_unavailable_reason(layout, fault, region).empty()) names.push_back(fault.name);
  }
  return names;
}

}  // namespace meridian::lab
