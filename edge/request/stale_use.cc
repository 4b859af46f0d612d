#include "edge/request/stale_use.h"

#include "edge/store/stored_object.h"
#include "lib/http/reuse.h"

namespace meridian::edge {

std::string_view why_stale_if_error(RequestState& state, const Fill& fill, const Fill::View& view) {
  if (!state.object || !state.reuse.stale_if_error || view.verdict == Fill::Verdict::kPending) return {};
  if (view.verdict == Fill::Verdict::kFailed)
    return fill.error().code == ErrorCode::kCancelled ? std::string_view() : "origin-unreachable";
  state.outcome.fwd_status = fill.object() ? 0 : fill.head().status;
  const bool hides = http::may_hide(state.outcome.fwd_status, times_of(state.object->meta()));
  return hides ? "origin-error" : std::string_view();
}

bool may_use_stale(const RequestState& state) {
  if (!state.object || !state.reuse.stale_if_error || state.is_partly_held ||
      state.cache().stale_wait_ms == 0)
    return false;
  const ObjectMeta& meta = state.object->meta();
  const bool each_time = meta.lifetime_s == 0 && (meta.flags & http::kStoredStaleErrorSaid) == 0;
  return !each_time && state.outcome.miss != http::MissReason::kRequest;
}

}  // namespace meridian::edge
