#pragma once

#include <optional>

#include "config/schema/fleet_config.h"
#include "control-plane/api/configuration/config_change.h"
#include "control-plane/api/server/problem.h"
#include "control-plane/log/tokens.h"

namespace meridian::control {

// Returns an error response unless a site-scoped token may replace the configuration `before` as `wanted`
// asks.
//
// config/fleet/tenant_permission.h decides about the document. The token may not replace the stages or the
// error budget either.
std::optional<ApiResponse> refuse_change_beyond_token_sites(const ApiToken& token,
                                                            const config::FleetConfig& before,
                                                            const ValidatedConfig& wanted);

}  // namespace meridian::control
