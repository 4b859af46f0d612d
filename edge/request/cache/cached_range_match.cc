#include "edge/request/cache/cached_range_match.h"

#include <string>

#include "edge/store/stored_head.h"
#include "lib/http/conditional.h"

namespace meridian::edge {

std::optional<CachedRangeMatch> match_cached_range(const RequestState& request_state, const Object& part,
                                                   std::int64_t now_s) {
  CachedRangeMatch match;
  http::parse_header_block(stored_header_lines(part.head()), match.fields);
  const auto held = http::parse_content_range(match.fields.value(http::FieldId::kContentRange));
  std::string joined;
  const http::RequestHead& head = request_state.head();
  const auto specs = http::parse_range(head.fields.combined_value(http::FieldId::kRange, joined),
                                       request_state.range_limits());
  if (!held || !held->complete_length || !specs || specs->size() != 1) return std::nullopt;
  match.length = *held->complete_length;
  match.held = held->range;
  const auto wanted = http::resolve_range_spec(specs->front(), match.length);
  if (!wanted || wanted->first < match.held.first || wanted->last > match.held.last) return std::nullopt;
  match.wanted = *wanted;
  // Evaluate preconditions before the range (RFC 9110 section 13.2.2). A partial response has the validators
  // of the whole representation.
  const http::Validators validators = http::response_validators(206, match.fields);
  match.is_not_modified =
      http::evaluate_preconditions(head, validators, http::PreconditionRole::kCache, now_s,
                                   part.meta().response_time_s) == http::PreconditionResult::kNotModified;
  if (!match.is_not_modified && !http::is_if_range_satisfied(head.fields, validators, now_s))
    return std::nullopt;
  return match;
}

}  // namespace meridian::edge
