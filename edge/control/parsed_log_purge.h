#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "lib/wire/json.h"
#include "lib/wire/purge.h"

namespace meridian::edge {

// A purge from the control plane's log, parsed and, if necessary, widened so that this edge can apply it.
struct ParsedLogPurge {
  wire::Purge purge;
  // Set if the purge's scope was widened because part of it could not be parsed: the new scope ("site shop"
  // or "all") and the reason.
  struct Widened {
    std::string to;
    std::string why;
    bool operator==(const Widened&) const = default;
  };
  std::optional<Widened> widened;
};

// Parses a purge from the log, and never fails. Parts written by a newer release that cannot be parsed widen
// the purge: an unknown target becomes its whole site, or everything if it names no site, and an unknown mode
// becomes a hard purge.
ParsedLogPurge parse_or_widen_purge(std::string_view payload);
ParsedLogPurge parse_or_widen_purge(const wire::Json& payload);

}  // namespace meridian::edge
