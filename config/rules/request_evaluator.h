#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "config/rules/protected_path_matcher.h"
#include "config/rules/redirect_map.h"
#include "config/rules/request_evaluation.h"

namespace meridian::config {

// Predicts what an edge with an empty cache does with a request, in the order of edge/request/request.cc.
// Serves `meridian explain` and the `tests` of a site. Credentials are assumed to be valid, and rate limits
// not to be reached. Not thread-safe.
class RequestEvaluator {
 public:
  // The settings outside a site that show in a result.
  struct Environment {
    std::string cdn_name = "meridian";
    unsigned tls_port = 0;  // the port of the edge's TLS listener; 0 if unknown
    std::function<Result<std::shared_ptr<const RedirectMap>>(const std::string& file)> load_redirect_map =
        RedirectMap::load;
  };
  // `site` must be valid. Results point into this object.
  RequestEvaluator(const SiteConfig& site, Environment environment);

  // The request has its own budget, as on an edge. All work also counts against the current WorkBudget.
  RequestEvaluation evaluate(const SampleRequest& request);

 private:
  class Run;

  std::shared_ptr<const EffectiveSettings> settings_for(const std::vector<const RuleConfig*>& rules);
  const Result<std::shared_ptr<const RedirectMap>>& redirect_map(const std::string& file);

  Environment environment_;
  std::uint64_t other_work_ = 0;  // of the current evaluation, outside the request's budget
  SiteConfig site_;               // without its rules and tests
  RuleSet rules_;
  std::vector<RequestEvaluation::Requirement> requirements_;
  ProtectedPathMatcher required_paths_;  // its numbers are indexes of `requirements_`
  std::map<std::vector<const RuleConfig*>, std::shared_ptr<const EffectiveSettings>> settings_;
  std::map<std::string, Result<std::shared_ptr<const RedirectMap>>> redirect_maps_;
};

}  // namespace meridian::config
