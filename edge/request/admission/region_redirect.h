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
  RegionRedirect(LoopContext& context, RequestState& request_state, RequestSender& caller)
      : context_(context), request_state_(request_state), caller_(caller) {}

  // For a request whose host is no site's own. If it is the name of a site in a region, the request continues
  // as one for the site's host, and later steps see no difference. False: no site has the host.
  bool resolve_regional_host();
  // Whether the client is to go to another region, and can; then the state has the address.
  bool should_redirect();

 private:
  bool is_redirectable() const;

  LoopContext& context_;
  RequestState& request_state_;
  RequestSender& caller_;
};

}  // namespace meridian::edge
