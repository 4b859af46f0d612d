#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "lib/wire/json.h"
#include "lib/wire/purge.h"

namespace meridian::edge {

// A purge in the form that this edge can apply.
struct ApplicablePurge {
  wire::Purge purge;
  // Set if the purge was widened because a part of it could not be read: to "site shop" or "all", and why.
  struct Widened {
    std::string to;
    std::string why;
    bool operator==(const Widened&) const = default;
  };
  std::optional<Widened> widened;
};

// Reads a purge from the log. A logged purge is never skipped. If a later version has written something that
// this one cannot read, the purge is widened: an unknown target becomes its whole site if it names one,
// otherwise everything. An unknown mode becomes a hard purge. Pure.
ApplicablePurge parse_or_widen_purge(std::string_view payload);
ApplicablePurge parse_or_widen_purge(const wire::Json& payload);

}  // namespace meridian::edge
