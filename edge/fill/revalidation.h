#pragma once

#include <cstdint>
#include <string>

#include "edge/fill/fetch_scope.h"
#include "edge/fill/response_rules.h"
#include "edge/tiers/object.h"
#include "lib/http/message.h"

namespace meridian::edge {

// Revalidates the stored response of a fetch's plan, and updates it by the answers. Without a stored
// response, check_purges(), append_validators() and update_by_head() do nothing.
class Revalidation {
 public:
  Revalidation(FetchScope& scope, const ResponseRules& rules) : scope_(scope), rules_(rules) {}
  Revalidation(const Revalidation&) = delete;
  Revalidation& operator=(const Revalidation&) = delete;

  // A purge may have come since the response was looked up. If one has made it stale, tells the purges that
  // it is about to be renewed.
  PurgeStatus record_purge_status();
  // The same. A response that a hard purge matches is not revalidated.
  void discard_if_purged();
  // Appends the stored response's validators, if they are sufficient.
  void append_validators(std::string& lines);
  // Whether validators were appended.
  bool is_conditional() const { return is_conditional_; }

  struct NotModifiedResult {
    Ref<const Object> object;  // with its new head; empty: the 304 confirms nothing that could be used
    bool shareable = false;    // requests that wait for the fetch may have it
    const char* refusal = "";  // why there is no object
  };
  // The origin has answered 304.
  NotModifiedResult apply_not_modified(const http::ResponseHead& head);
  // The origin has answered a HEAD request.
  void apply_head_response(const http::ResponseHead& head);

  enum class SliceSharing : std::uint8_t {
    kForAll,
    kForRequester,  // the slice answers its request and may not be stored
    kNone,          // the response may not be stored any more, or is another variant now
  };
  // The origin has sent a slice of the body. `stored`: the fields of the response, whole.
  SliceSharing apply_slice_response(const http::ResponseHead& head, const http::FieldList& stored);

 private:
  Ref<Object> make_freshened_object(const ObjectMeta& meta, std::string_view head) const;

  FetchScope& scope_;
  const ResponseRules& rules_;
  bool is_conditional_ = false;
};

}  // namespace meridian::edge
