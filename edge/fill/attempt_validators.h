#pragma once

#include <string>
#include <string_view>

#include "lib/http/message.h"

namespace meridian::edge {

// Ties validators to the target of one further attempt. The attempts of a fetch ask for different resources,
// whose validators cannot be compared: a 304 or a range from one must not confirm or complete another.
//
// An ETag gets a prefix that identifies the target, unless the path is that of the first attempt. A response
// with only Last-Modified gets an ETag that encodes this date.
class AttemptValidators {
 public:
  // `server` tells apart the servers that have the same path. The query of a target does not count, because
  // it may hold a signature that changes with each request.
  AttemptValidators(std::string_view first_target, std::string_view target, std::string_view server);

  // Returns the request's header lines with only the conditions that refer to this target, in their original
  // form.
  std::string translate_conditions(std::string_view lines) const;
  // Edits the response's ETag, which then points into `storage`.
  void mark_response(http::ResponseHead& response, std::string& storage) const;

 private:
  // Appends the condition for one entity tag. Returns false if the tag belongs to another target.
  bool append_condition(std::string_view tag, std::string_view tag_header, std::string_view date_header,
                        std::string& to) const;

  std::string etag_prefix_;  // empty if ETags stay as they are
  std::string date_prefix_;
};

}  // namespace meridian::edge
