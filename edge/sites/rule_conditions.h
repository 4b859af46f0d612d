#pragma once

#include <string_view>

#include "config/edge_config.h"
#include "lib/geo/place.h"
#include "lib/http/message.h"
#include "lib/net/address.h"

namespace meridian::edge {

// The properties of a request that the conditions of rules test.
class RuleMatchInput {
 public:
  virtual const http::RequestHead& head() const = 0;
  virtual std::string_view scheme() const = 0;
  virtual std::string_view host() const = 0;  // lower case, without port
  virtual const SocketAddress& client() const = 0;
  virtual const geo::Place& client_location() const = 0;  // of that client

 protected:
  ~RuleMatchInput() = default;
};

// Whether a request fulfils `when` and is none of the exceptions in `unless`.
bool rule_conditions_match(const config::RuleConfig& rule, const RuleMatchInput& subject);

// Whether the rule depends on something that the cache key lacks.
bool has_conditions_beyond_key(const config::RuleConfig& rule);

}  // namespace meridian::edge
