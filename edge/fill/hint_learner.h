#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "edge/fill/fetch_scope.h"
#include "edge/fill/hint_table.h"
#include "edge/fill/response_rules.h"
#include "lib/http/message.h"

namespace meridian::edge {

// Learns the early hints of a page from one fetch: from the links of the origin's 103s and of its response.
//
// No visitor may get another one's personal links. A response that the cache may give to everybody counts at
// once. Other responses count only if they go to anonymous visitors, unless a header of the request has
// chosen them, and then only the links that two different visitors got in a row.
class EarlyHintsLearner {
 public:
  // The request that the fetch is for.
  struct PageVisit {
    std::string name;  // see PageHints
    std::string key;
    std::uint64_t visitor = 0;
    bool is_anonymous = false;  // the request has nothing by which an app knows its visitors
  };
  EarlyHintsLearner(const FetchScope& scope, const ResponseRules& rules, PageVisit visit);

  void collect_links(const http::FieldList& fields);
  // `may_share`: a shared cache may give the response to others without asking the origin.
  void learn_from_response(const http::FieldList& request, const http::ResponseHead& head, bool may_share);

 private:
  bool is_same_for_all_users(const http::FieldList& response) const;
  bool varies_by_personal_header(const http::FieldList& request, const http::FieldList& response) const;

  const FetchScope& scope_;
  const ResponseRules& rules_;
  const PageVisit visit_;
  std::vector<std::string> links_;
  std::size_t bytes_ = 0;  // of links_
  bool is_full_ = false;
};

// The hints of this page, unless they are too old or purged; else nullptr.
std::shared_ptr<const PageHints> find_early_hints(LoopContext& context, const Site& site,
                                                  const std::string& name);

}  // namespace meridian::edge
