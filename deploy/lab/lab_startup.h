#pragma once

#include "deploy/lab/packet_router.h"
#include "deploy/lab/service_supervisor.h"

namespace meridian::lab {

// Starts all programs of a lab as an operator would: control plane, fleet configuration, edges, name servers
// and resolvers. Applies the link delays before the first edge starts. Returns once every region responds.
[[nodiscard]] Result<void> start_lab_services(const LabLayout& layout, const LabPaths& folders,
                                              PacketRouter& router, ServiceSupervisor& services);

}  // namespace meridian::lab
