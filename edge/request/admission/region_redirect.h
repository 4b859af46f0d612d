#pragma once

#include "edge/fill/loop_context.h"
#include "edge/request/client/caller.h"
#include "edge/request/request_facts.h"

namespace meridian::edge {

// Sends clients that DNS has brought to another region than theirs to an edge of their own, by a redirect to
// the name that the site has there (config/region_hosts.h). A request for such a name is always answered, so
// that no client is redirected twice, even if edges disagree on its region.
class RegionRedirect final {
 public:
  RegionRedirect(LoopContext& context, RequestFacts& facts, Caller& caller)
      : context_(context), facts_(facts), caller_(caller) {}

  // For a request whose host is no site's own. If it is the name of a site in a region, the request continues
  // as one for the site's host, and later steps see no difference. False: no site has the host.
  bool arrive();
  // Whether the client is to go to another region, and can; then the state has the address.
  bool applies();

 private:
  bool can_be_sent() const;

  LoopContext& context_;
  RequestFacts& facts_;
  Caller& caller_;
};

}  // namespace meridian::edge
