#include "edge/request/admission/rule_choice.h"

#include <algorithm>

#include "edge/access/refusal.h"
#include "lib/http/target_uri.h"

namespace meridian::edge {

Step RuleChoice::apply() {
  std::string_view target = facts_.head().path;
  // The query may hold a long signature, which will be no part of the key.
  if (facts_.site->access) target = target.substr(0, target.find('?'));
  std::string_view path = target;  // "*" of an OPTIONS
  const bool has_path = target.starts_with('/');
  const bool makes_key = has_path && target.size() == facts_.head().path.size();
  if (has_path) {
    // Rules see the path as the key has it: other spellings of it must not pass them by.
    const http::UriError error =
        http::make_key(caller_.scheme(), caller_.authority(), target, facts_.use().uri_policy, facts_.key);
    if (error != http::UriError::kNone) return refuse(http::token_of(error));
    path = facts_.key.path();
    if (facts_.key.has_query) path = path.substr(0, path.find('?'));
  }
  if (const wire::HopAsk* const edge = caller_.edge(); edge != nullptr && !edge->rules.empty())
    facts_.site->rules->match(path, edge->rules, match_);
  else
    facts_.site->rules->match(path, *this, match_);
  if (facts_.site->rules->has_limits() && caller_.edge() == nullptr) {
    if (const std::optional<Step> refusal = find_limits(path)) return *refusal;
  }
  if (match_.rules.empty() && !match_.is_selective) {
    facts_.is_key_made = makes_key;
    return Step::kAccess;
  }
  std::size_t outcome = CurrentSites::known_outcome(*facts_.view, facts_.site_index, match_);
  if (outcome == 0) {
    const Result<std::size_t> made = context_.sites().find_outcome(*facts_.view, facts_.site_index, match_);
    if (!made) return refusal_.refuse(503, made.error());
    outcome = *made;
  }
  // A rule may let less of the query into the key.
  facts_.is_key_made = makes_key && !match_.changes_query;
  facts_.site_index = outcome;
  facts_.site = facts_.use().site.get();
  return Step::kAccess;
}

// Many apps take "/LOGIN" or "/login/" for "/login". Such a path gets the limits of that rule, and none of
// its other keys.
std::optional<Step> RuleChoice::find_limits(std::string_view key_path) {
  const RuleSet& rules = *facts_.site->rules;
  const std::string_view target = facts_.head().path;
  const std::string_view path = target.substr(0, target.find('?'));
  const bool is_clear = readings_.read(path);
  if (!is_clear && !(resolves_uniformly(path) && readings_.read(key_path))) {
    // Purges never count.
    if (facts_.head().method == http::Method::kPurge) return std::nullopt;
    facts_.forget_key();
    return refuse_ambiguous_path();
  }
  bool differs = rules.find_limits(readings_.all(), *this, match_, limiting_, found_);
  if (!is_clear) {
    // An app that does not resolve dot segments takes "/login/../x" for "/login" with path info.
    readings_.read(path);
    differs = rules.add_limits(readings_.all(), *this, limiting_, found_) || differs;
  }
  if (!differs) return std::nullopt;
  const Result<std::size_t> outcome =
      context_.sites().find_outcome(*facts_.view, facts_.site_index, limiting_);
  if (!outcome) return refusal_.refuse(503, outcome.error());
  facts_.limiting_site = facts_.view->sites[*outcome]->site.get();
  return std::nullopt;
}

Step RuleChoice::refuse_ambiguous_path() {
  context_.sheet().add(stats::kAccessRefused,
                       stats::label<stats::AccessRefusal>(AccessRefusal::kAmbiguousPath));
  refusal_.set_reason(describe(AccessRefusal::kAmbiguousPath).token);
  return refusal_.refuse(
      400, {ErrorCode::kRefused, ErrorSource::kClient, false,
            "the path has a segment of one or two dots, and apps read such paths in different ways"});
}

std::optional<RuleSet::CertificateDemand> RuleChoice::certificate_demand() {
  const RuleSet* const rules = facts_.site->rules ? facts_.site->rules.get() : facts_.site->made_by.get();
  if (rules == nullptr || !rules->judges_certificates()) return RuleSet::CertificateDemand();
  const std::string_view target = facts_.head().path;
  if (!readings_.read(target.substr(0, target.find('?')))) return std::nullopt;
  return rules->certificate_demand(readings_.all(), *this, match_, found_);
}

Step RuleChoice::refuse(std::string_view why) {
  facts_.forget_key();
  return refusal_.refuse(400, {ErrorCode::kInvalid, ErrorSource::kClient, false,
                               "the request target is invalid: " + std::string(why)});
}

std::string_view RuleChoice::host() const {
  if (host_.empty()) http::host_of(caller_.authority(), host_);
  return host_;
}

const SocketAddress& RuleChoice::client() const {
  if (!client_.valid()) client_ = caller_.client();
  return client_;
}

}  // namespace meridian::edge
