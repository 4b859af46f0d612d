#include "edge/request/forward/rest_fetcher.h"

#include <utility>

#include "lib/base/check.h"

namespace meridian::edge {

std::optional<Ref<const Object>> RestFetcher::find_stored() {
  while (!lookup_.is_waiting()) {
    Lookup found = lookup_.find();
    if (found.object || !lookup_.wants_cold_lookup(found)) {
      lookup_.release_objects();
      return std::move(found.object);
    }
    lookup_.start_cold_lookup(Step::kBody);
  }
  return std::nullopt;
}

// A request with credentials fetches alone. So does one of another edge, which could otherwise deadlock.
bool RestFetcher::may_share() const {
  return facts_.cache().collapse && !facts_.says_no_store() && caller_.edge() == nullptr &&
         !facts_.head().fields.has(http::FieldId::kAuthorization);
}

// The fetch repeats the client's request, so that the origin selects the same representation.
void RestFetcher::subscribe(const Fetch& fetch) {
  const std::string begin = std::to_string(fetch.begin);
  bool joined = false;
  std::shared_ptr<Fill> fill =
      fetch.is_shared
          ? finder_.join_or_make_rest(begin + " " + std::string(fetch.validator), fetch.skip, joined)
          : finder_.make_alone();
  if (joined && fill_.follow(fill, fetch.skip)) return;
  if (joined) fill = finder_.make_alone();
  FetchPlan plan = finder_.plan();
  plan.collapse_key = fill->key();
  plan.validate = true;
  plan.is_rest = true;
  plan.own_range.emplace();
  if (fetch.is_range) {
    http::append_field(*plan.own_range, "Range", "bytes=" + begin + "-");
    http::append_field(*plan.own_range, "If-Range", fetch.validator);
  }
  CHECK(fill_.lead(fill, fetch.skip));
  finder_.make_fetch(std::move(plan), std::move(fill)).start(finder_.client_request(), nullptr);
}

}  // namespace meridian::edge
