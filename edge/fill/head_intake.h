#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "edge/fill/body_keeper.h"
#include "edge/fill/fetch_scope.h"
#include "edge/fill/hint_learner.h"
#include "edge/fill/origin_request.h"
#include "edge/fill/response_rules.h"

namespace meridian::edge {

// Decides, when the head of a response arrives, whether the response is stored, under which key, and whether
// other requests may share it. Notes the result for later requests of the same kind. Lives for one call.
class CacheAdmission {
 public:
  // `hints`: nullptr if the response teaches no early hints.
  CacheAdmission(FetchScope& scope, const OriginRequest& request, const ResponseRules& rules,
                 CacheBodyWriter& writer, EarlyHintsLearner* hints)
      : scope_(scope), request_(request), rules_(rules), writer_(writer), hints_(hints) {}

  // Writes the head for the fill's readers to the empty `fill_head`, and tells the keeper where the body
  // goes. Returns whether the response may be shared.
  bool evaluate_response(const http::ResponseHead& head, std::optional<std::uint64_t> length, bool no_body,
                         FillHead& fill_head);

 private:
  void build_fill_head(const http::ResponseHead& head, const http::StoreDecision& decision,
                       FillHead& to) const;
  std::string choose_key(const http::ResponseHead& head, bool is_partial, FillHead& fill_head);
  void record_shareability(bool shareable, std::string_view vary = {}, bool is_guessed = false);
  void mark_not_shareable(int status, http::NotStoredReason reason);

  FetchScope& scope_;
  const OriginRequest& request_;
  const ResponseRules& rules_;
  CacheBodyWriter& writer_;
  EarlyHintsLearner* const hints_;
};

}  // namespace meridian::edge
