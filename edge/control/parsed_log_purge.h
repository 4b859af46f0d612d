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
  // Describes how a purge that could not be fully parsed was broadened. `to` is the new scope or mode ("site
  // shop", "all" or "hard"), and `why` is the parse error.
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
