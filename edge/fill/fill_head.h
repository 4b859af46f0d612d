#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "edge/store/stored_head.h"
#include "edge/tiers/object.h"
#include "lib/stats/labels.h"

namespace meridian::edge {

// The head of a fetched response, and the decisions about storing it.
struct FillHead {
  int status = 0;
  std::string phrase;          // the origin's own reason phrase; empty: the usual one. Not stored
  std::string block;           // field lines for clients, without framing, Age and Cache-Status
  std::string stored_block;    // replaces `block` in the cache if no-cache="x" excludes fields; else empty
  EdgeOnlyFields edge_fields;  // fields for the edge alone, stored beside those for clients
  ObjectMeta meta;             // freshness, also if the response is not stored
  std::optional<std::uint64_t> length;
  bool no_body = false;
  bool stored = false;        // the body is being kept
  bool sliced = false;        // the body is stored as slices, which other requests find in the store
  bool is_cacheable = false;  // a shared cache may store it, whether or not this one does
  stats::Tier tier = stats::Tier::kOrigin;  // where it comes from
  std::string_view reason = {};             // why it is not stored, as a NotStored token
  std::string vary;                         // canonical names; empty when there is no Vary
  std::string variant;                      // with a Vary: the key of the variant that this is
  std::string trailer_block;                // trailer fields, known only once the fill is whole
};

}  // namespace meridian::edge
