#include "edge/request/admission/rule_selector.h"

#include <algorithm>

#include "edge/access/refusal.h"
#include "lib/http/url/target_uri.h"

namespace meridian::edge {

Step RuleSelector::apply_matching_rules() {
  std::string_view target = request_state_.head().path;
  // Strip the query before normalizing the URL, because rules match only the path. On a site with access
  // control, the query may hold a long signature that will not be part of the cache key.
  if (request_state_.site->access) target = target.substr(0, target.find('?'));
  std::string_view path = target;  // remains "*" for an OPTIONS request with that target
  const bool has_path = target.starts_with('/');
  const bool makes_key = has_path && target.size() == request_state_.head().path.size();
  if (has_path) {
    // Match rules against the normalized path of the cache key, so that a differently encoded path cannot
    // bypass them.
    const http::UriError error =
        http::make_cache_key(caller_.scheme(), caller_.authority(), target,
                             request_state_.worker_site_state().uri_policy, request_state_.key);
    if (error != http::UriError::kNone) return reject_invalid_target(http::reason_token(error));
    path = request_state_.key.path();
    if (request_state_.key.has_query) path = path.substr(0, path.find('?'));
  }
  path_ = path;
  const wire::PeerRequestHeader* const edge = caller_.peer_request_header();
  if (edge != nullptr && !edge->rules.empty() && edge->rules.front() != Site::kVariantDigestMark)
    request_state_.site->rules->match(path, edge->rules, match_);
  else
    request_state_.site->rules->match(path, *this, match_);
  request_state_.vary_mask = match_.vary_mask;
  if (request_state_.site->rules->has_path_rate_limits() && caller_.peer_request_header() == nullptr) {
    if (const std::optional<Step> refusal = select_rate_limits(path)) return *refusal;
  }
  if (is_over_budget()) return Step::kRefuse;
  if (match_.rules.empty() && !match_.is_selective) {
    request_state_.is_key_made = makes_key;
    return Step::kAccess;
  }
  std::size_t outcome =
      WorkerSiteRegistry::cached_effective_site(*request_state_.view, request_state_.site_index, match_);
  if (outcome == 0) {
    const Result<std::size_t> made =
        context_.sites().find_effective_site(*request_state_.view, request_state_.site_index, match_);
    if (!made) return rejection_.reject(503, made.error());
    outcome = *made;
  }
  // The cache key must be rebuilt later if a matching rule changes which query parameters go into the key.
  request_state_.is_key_made = makes_key && !match_.changes_query;
  request_state_.site_index = outcome;
  request_state_.site = request_state_.worker_site_state().site.get();
  return Step::kAccess;
}

// Applies the rate limits of rules that match another spelling of the path. Many origins treat "/LOGIN" or
// "/login/" as "/login", so a client could otherwise evade the limit on "/login". The other settings of those
// rules do not apply.
std::optional<Step> RuleSelector::select_rate_limits(std::string_view key_path) {
  const config::RuleSet& rules = *request_state_.site->rules;
  const std::string_view target = request_state_.head().path;
  const std::string_view path = target.substr(0, target.find('?'));
  const bool is_clear = readings_.compute_for_path(path);
  if (!is_clear && !(http::has_unambiguous_dot_segments(path) && readings_.compute_for_path(key_path))) {
    // PURGE requests are never rate limited.
    if (request_state_.head().method == http::Method::kPurge) return std::nullopt;
    request_state_.clear_cache_key();
    return refuse_ambiguous_path();
  }
  bool differs = rules.find_rate_limits(readings_.interpreted_paths(), *this, match_, limiting_, found_);
  if (!is_clear) {
    // The path has ".." segments. Also apply the rate limits of the unresolved path, because some origins
    // route "/login/../x" to "/login" and pass the rest as CGI path info.
    readings_.compute_for_path(path);
    differs =
        rules.append_matching_rate_limits(readings_.interpreted_paths(), *this, limiting_, found_) || differs;
  }
  if (!differs) return std::nullopt;
  const Result<std::size_t> outcome =
      context_.sites().find_effective_site(*request_state_.view, request_state_.site_index, limiting_);
  if (!outcome) return rejection_.reject(503, outcome.error());
  request_state_.limiting_site = request_state_.view->sites[*outcome]->site.get();
  return std::nullopt;
}

Step RuleSelector::refuse_ambiguous_path() {
  context_.counters().add(stats::kAccessRefused,
                          stats::to_label_value<stats::AccessRefusal>(AccessDenialReason::kAmbiguousPath));
  rejection_.set_reason(access_denial_text(AccessDenialReason::kAmbiguousPath).token);
  return rejection_.reject(
      400, {ErrorCode::kRefused, ErrorSource::kClient, false,
            "the path has a segment of one or two dots, and apps read such paths in different ways"});
}

std::optional<config::RuleSet::ClientCertRequirement> RuleSelector::certificate_requirement() {
  const config::RuleSet* const rules = request_state_.site->rule_set();
  if (rules == nullptr || !rules->has_client_cert_rules()) return config::RuleSet::ClientCertRequirement();
  const std::string_view target = request_state_.head().path;
  if (!readings_.compute_for_path(target.substr(0, target.find('?')))) return std::nullopt;
  return rules->client_cert_requirement(readings_.interpreted_paths(), *this, match_, found_);
}

Step RuleSelector::reject_invalid_target(std::string_view why) {
  request_state_.clear_cache_key();
  return rejection_.reject(400, {ErrorCode::kInvalid, ErrorSource::kClient, false,
                                 "the request target is invalid: " + std::string(why)});
}

std::string_view RuleSelector::host() const {
  if (host_.empty()) http::extract_host(caller_.authority(), host_);
  return host_;
}

const SocketAddress& RuleSelector::client() const {
  if (!client_.is_valid()) client_ = caller_.client_socket_address();
  return client_;
}

}  // namespace meridian::edge
