#pragma once

#include "deploy/lab/router.h"
#include "deploy/lab/services.h"

namespace meridian::lab {

// Starts all programs of a world as an operator would: the control plane, the fleet's document, edges that
// join, name servers, resolvers. Returns when every region answers.
// Shapes the links before the first edge starts.
[[nodiscard]] Result<void> start_lab_services(const LabLayout& layout, const LabPaths& folders,
                                              PacketRouter& router, ServiceSupervisor& services);

}  // namespace meridian::lab
