#pragma once

#include <cstdint>

namespace meridian::edge {

// The steps of a request, in their order. A step decides and names the next one; kWait suspends the request
// until an event resumes it at a named step. The table of what each needs and does is Request::kSteps.
enum class Step : std::uint8_t {
  kSite,     // finds the site of the host
  kRules,    // applies the site's rules
  kAccess,   // checks whether this method and body may be served here
  kRequire,  // checks the site's requirements
  kAdmit,    // decides whether the request bypasses the cache
  kKey,      // makes the normalised key
  kLookup,   // looks for a stored response
  kRecall,   // asks the cold tiers
  kJudge,    // decides whether the stored response may be used
  kDeliver,  // answers from the stored object
  kSlices,   // for a sliced body: makes sure that the first wanted slice is there
  kAsk,      // joins a running fetch or starts one
  kStream,   // answers from a fetch
  kForm,     // waits until the compressed form can be made of the whole body
  kBody,     // sends the available part of the body
  kFinish,   // all of the response is queued
  kTunnel,   // joins two streams after a 101
  kRefuse,   // answers with an error page
  kWait,
};

// Lets a part of a request that has waited for an event continue the request.
class StepWalker {
 public:
  virtual void walk(Step step) = 0;

 protected:
  ~StepWalker() = default;
};

}  // namespace meridian::edge
