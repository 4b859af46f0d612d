#pragma once

#include "lib/http/server.h"

namespace meridian::edge {

// Answers the question of an observer (lib/probe/observed_host.h), from memory. Returns false, and does
// nothing, for any other request.
bool answer_observer(http::Exchange& exchange);

}  // namespace meridian::edge
