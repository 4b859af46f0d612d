#pragma once

#include <string_view>

#include "config/edge_config.h"
#include "lib/geo/location.h"
#include "lib/http/message.h"
#include "lib/net/address.h"

namespace meridian::edge {

// The request attributes that rule conditions are evaluated against.
class RuleMatchInput {
 public:
  virtual const http::RequestHead& head() const = 0;
  virtual std::string_view scheme() const = 0;
  virtual std::string_view host() const = 0;  // lower-case host name, without the port
  virtual const SocketAddress& client() const = 0;
  virtual const geo::GeoLocation& client_location() const = 0;  // geolocation of the client address

 protected:
  ~RuleMatchInput() = default;
};

// Returns true if the request meets all of the rule's `when` conditions and none of its `unless` conditions.
bool rule_conditions_match(const config::RuleConfig& rule, const RuleMatchInput& subject);

// Returns true if the rule's conditions use a request attribute that is not part of the cache key.
bool has_conditions_outside_cache_key(const config::RuleConfig& rule);

}  // namespace meridian::edge
