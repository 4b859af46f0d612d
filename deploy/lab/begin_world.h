#pragma once

#include "deploy/lab/router.h"
#include "deploy/lab/services.h"

namespace meridian::lab {

// Starts all programs of a world as an operator would: the control plane, the fleet's document, edges that
// join, name servers, resolvers. Returns when every region answers.
// Shapes the links before the first edge starts.
[[nodiscard]] Result<void> begin_world(const Layout& layout, const Folders& folders, Router& router,
                                       Services& services);

}  // namespace meridian::lab
