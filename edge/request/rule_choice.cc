#include "edge/request/rule_choice.h"

#include <algorithm>

#include "lib/http/target_uri.h"

namespace meridian::edge {

Step RuleChoice::apply() {
  std::string_view target = state_.head().path;
  // The query may hold a long signature, which will be no part of the key.
  if (state_.site->access) target = target.substr(0, target.find('?'));
  std::string_view path = target;  // "*" of an OPTIONS
  const bool has_path = target.starts_with('/');
  const bool makes_key = has_path && target.size() == state_.head().path.size();
  if (has_path) {
    // Rules see the path as the key has it: other spellings of it must not pass them by.
    const http::UriError error =
        http::make_key(caller_.scheme(), caller_.authority(), target, state_.use().uri_policy, state_.key);
    if (error != http::UriError::kNone) return refuse(http::token_of(error));
    path = state_.key.path();
    if (state_.key.has_query) path = path.substr(0, path.find('?'));
  }
  if (const wire::HopAsk* const edge = caller_.edge(); edge != nullptr && !edge->rules.empty())
    state_.site->rules->match(path, edge->rules, match_);
  else
    state_.site->rules->match(path, *this, match_);
  if (state_.site->rules->has_limits() && caller_.edge() == nullptr) {
    if (const Result<void> found = find_limits(path); !found) return state_.refuse(503, found.error());
  }
  if (match_.rules.empty() && !match_.is_selective) {
    state_.is_key_made = makes_key;
    return Step::kAccess;
  }
  std::size_t outcome = CurrentSites::known_outcome(*state_.view, state_.site_index, match_);
  if (outcome == 0) {
    const Result<std::size_t> made = context_.sites().find_outcome(*state_.view, state_.site_index, match_);
    if (!made) return state_.refuse(503, made.error());
    outcome = *made;
  }
  // A rule may let less of the query into the key.
  state_.is_key_made = makes_key && !match_.changes_query;
  state_.site_index = outcome;
  state_.site = state_.use().site.get();
  return Step::kAccess;
}

// Many apps take "/LOGIN" or "/login/" for "/login". Such a path gets the limits of that rule, and none of
// its other keys.
Result<void> RuleChoice::find_limits(std::string_view path) {
  // The readings that were made before an unclear segment count all the same.
  readings_.read(path);
  const std::optional<std::uint32_t> rule =
      state_.site->rules->limiting_rule(readings_.all(), *this, match_, limiting_.rules);
  if (!rule) return {};
  limiting_.rules = {*rule};
  const Result<std::size_t> outcome =
      context_.sites().find_outcome(*state_.view, state_.site_index, limiting_);
  if (!outcome) return Failure(outcome.error());
  state_.limiting_site = state_.view->sites[*outcome]->site.get();
  return {};
}

std::optional<RuleSet::CertificateDemand> RuleChoice::certificate_demand() {
  const RuleSet* const rules = state_.site->rules ? state_.site->rules.get() : state_.site->made_by.get();
  if (rules == nullptr || !rules->judges_certificates()) return RuleSet::CertificateDemand();
  const std::string_view target = state_.head().path;
  if (!readings_.read(target.substr(0, target.find('?')))) return std::nullopt;
  return rules->certificate_demand(readings_.all(), *this, match_, found_);
}

Step RuleChoice::refuse(std::string_view why) {
  state_.forget_key();
  return state_.refuse(400, {ErrorCode::kInvalid, ErrorSource::kClient, false,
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
