#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "edge/fill/fetch_scope.h"
#include "edge/fill/origin_request.h"
#include "edge/store/stored_head.h"
#include "lib/http/message.h"
#include "lib/http/storability.h"

namespace meridian::edge {

// Whether a response was not stored because of the request that it answers, and not because of itself.
bool is_caused_by_request(http::NotStoredReason reason);

// Applies the rules of HTTP and the site's configuration to a response: whether it may be stored and for how
// long, which fields clients get, and which fields only edges keep.
class ResponseRules {
 public:
  ResponseRules(const FetchScope& scope, const OriginRequest& request) : scope_(scope), request_(request) {}

  // `is_update`: the head is a stored one as a 304 or a HEAD has updated it.
  http::StoreDecision decide_storage(const http::ResponseHead& head, bool is_update = false) const;
  // Whether this edge stores a storable response. The key's owner always does.
  bool should_store_locally(std::optional<std::uint64_t> length) const;
  // Whether a 206 may begin an object that is held slice by slice.
  bool may_slice(const http::ResponseHead& head) const;
  // Whether requests that come while the fetch runs may have its answer.
  bool may_share(const http::StoredFreshness& times) const;

  // The names in Vary, canonical.
  std::string canonical_vary(const http::FieldList& fields) const;
  // Fields for clients, but for those in `strip` and those that the edge replaces.
  void append_client_fields(const http::ResponseHead& head, std::span<const std::string> strip,
                            std::string& lines) const;
  // Fields for the edge alone. `before`: those of the stored response that this one updates.
  EdgeOnlyFields extract_edge_fields(const http::FieldList& response, const EdgeOnlyFieldsView& before) const;

  // A stored response as a newer answer about the same representation changes it.
  struct MergedHead {
    std::string lines;           // for clients
    EdgeOnlyFields edge_fields;  // for the edge alone
    http::ResponseHead head;     // both, as the rules see them: views of the two, and of the update's Age
    http::StoreDecision decision;
  };
  // `stored`: the fields of `stale`, whole.
  void merge_headers(const Object& stale, const http::FieldList& stored, const http::ResponseHead& update,
                     MergedHead& to) const;

 private:
  void apply_peer_freshness(http::StoreDecision& decision) const;
  void rewrite_location(std::string& lines) const;

  const FetchScope& scope_;
  const OriginRequest& request_;
};

}  // namespace meridian::edge
