#include "edge/sites/rule_conditions.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "config/site_overrides.h"
#include "config/values.h"
#include "edge/access/query_and_cookies.h"
#include "edge/sites/query_match.h"
#include "lib/http/chars.h"
#include "lib/http/pattern.h"

namespace meridian::edge {
namespace {

using config::RuleConditionConfig;

// An entry such as "session" or "lang=de*": the name, and the pattern of its value.
struct NamedValue {
  explicit NamedValue(std::string_view entry)
      : name(entry.substr(0, entry.find('='))),
        value(name.size() == entry.size() ? std::string_view("*") : entry.substr(name.size() + 1)) {}
  std::string_view name;
  std::string_view value;
};

bool has_header(const http::FieldList& fields, const NamedValue& wanted) {
  return std::any_of(fields.begin(), fields.end(), [&](const http::Field& field) {
    return http::equals_ignoring_case(field.name, wanted.name) &&
           http::matches_pattern(wanted.value, field.value);
  });
}

bool has_cookie(const http::FieldList& fields, const NamedValue& wanted) {
  bool is_found = false;
  const auto look = [&](std::string_view name, std::string_view value, std::string_view whole) {
    is_found = is_found || (!whole.empty() && http::matches_pattern(wanted.name, http::trim(name)) &&
                            http::matches_pattern(wanted.value, http::trim(value)));
  };
  for (const http::Field& field : fields) {
    if (field.id == http::FieldId::kCookie) for_each_name_value_pair(field.value, ';', look);
  }
  return is_found;
}

// Whether a rule condition turns a protection (denial, authentication, rate limit) on or off when it matches.
//
// Origins may parse a request differently from the edge, so ambiguous requests stay protected. A kApplies
// condition matches if any interpretation of the request does. A kLifts condition matches only if all do.
enum class GuardEffect : std::uint8_t { kNone, kApplies, kLifts };

GuardEffect guard_effect(const config::RuleConfig& rule, const RuleConditionConfig& condition) {
  const config::SiteOverrides& settings = *rule.settings;
  const config::SiteConfig& values = settings.values;
  const bool is_when = &condition == &rule.when;
  const bool sets_optional = settings.overrides_key("client_certificate.optional");
  const bool denies = values.deny != config::DenyStatus::kOff;
  const bool lifts_deny = !denies && settings.overrides_key("deny");
  const bool demands = values.require || !values.client_certificate.names.empty() ||
                       (sets_optional && !values.client_certificate.is_optional);
  // A rate limit counts as adding a protection, unless the same rule also turns `deny` off. Such a rule
  // weakens access control overall.
  if (demands || denies || (!values.limit.empty() && !lifts_deny))
    return is_when ? GuardEffect::kApplies : GuardEffect::kLifts;
  if (!sets_optional && !lifts_deny && !settings.overrides_key("limit")) return GuardEffect::kNone;
  return is_when ? GuardEffect::kLifts : GuardEffect::kApplies;
}

// Returns true if an origin may handle `method` as `wanted`. Django and Werkzeug upper-case the method, and
// most applications handle HEAD as GET.
bool may_be_handled_as(std::string_view method, std::string_view wanted) {
  if (wanted == "GET" && http::equals_ignoring_case(method, "HEAD")) return true;
  return http::equals_ignoring_case(method, wanted) &&
         std::none_of(wanted.begin(), wanted.end(), [](char c) { return c >= 'a' && c <= 'z'; });
}

bool has_method(const config::RuleConfig& rule, const RuleConditionConfig& condition,
                std::string_view method) {
  return std::any_of(condition.methods.begin(), condition.methods.end(), [&](const std::string& wanted) {
    return wanted == method ||
           (may_be_handled_as(method, wanted) && guard_effect(rule, condition) == GuardEffect::kApplies);
  });
}

bool has_parameter(const config::RuleConfig& rule, const RuleConditionConfig& condition,
                   std::string_view target) {
  const std::size_t question = target.find('?');
  if (question == std::string_view::npos) return false;
  const std::string_view query = target.substr(question + 1);
  return std::any_of(condition.query.begin(), condition.query.end(), [&](const std::string& entry) {
    const NamedValue wanted(entry);
    if (!query_may_have_parameter(query, wanted.name, wanted.value, NameCase::kIgnored)) return false;
    const GuardEffect effect = guard_effect(rule, condition);
    if (effect == GuardEffect::kLifts) return query_certainly_has_parameter(query, wanted.name, wanted.value);
    return effect == GuardEffect::kApplies ||
           query_may_have_parameter(query, wanted.name, wanted.value, NameCase::kExact);
  });
}

bool has_host(std::string_view host, const config::HostPattern& wanted) {
  using Kind = config::HostPattern::Kind;
  if (wanted.kind == Kind::kAny) return true;
  if (wanted.kind == Kind::kExact) return host == wanted.name;
  return host.size() > wanted.name.size() + 1 && host.ends_with(wanted.name) &&
         host[host.size() - wanted.name.size() - 1] == '.';
}

// Returns true if `wanted` lists the client's continent, or lists "unknown" and the continent is unknown.
bool has_continent(const std::vector<std::string>& wanted, std::string_view continent) {
  return std::find(wanted.begin(), wanted.end(), continent.empty() ? config::kUnknown : continent) !=
         wanted.end();
}

template <class List>
bool has_entry(const List& list, const typename List::value_type& entry) {
  return std::find(list.begin(), list.end(), entry) != list.end();
}

template <class List, class Fits>
bool has_any(const List& list, const Fits& fits) {
  return std::any_of(list.begin(), list.end(), fits);
}

// Runs each test that is configured in the condition (scheme, methods, hosts and so on). Returns true as soon
// as one test's result equals `wanted`.
bool any_key_evaluates_to(const config::RuleConfig& rule, const RuleConditionConfig& condition,
                          const RuleMatchInput& subject, bool wanted) {
  const http::RequestHead& head = subject.head();
  const auto is = [&](bool is_set, const auto& test) { return is_set && test() == wanted; };
  return is(condition.scheme != config::SchemeCondition::kAny,
            [&] {
              return show(config::Choice<config::SchemeCondition>{}, condition.scheme) == subject.scheme();
            }) ||
         is(!condition.methods.empty(), [&] { return has_method(rule, condition, head.method_name); }) ||
         is(!condition.hosts.empty(),
            [&] {
              return has_any(condition.hosts, [&](const auto& h) { return has_host(subject.host(), h); });
            }) ||
         is(!condition.headers.empty(),
            [&] {
              return has_any(condition.headers,
                             [&](const auto& h) { return has_header(head.fields, NamedValue(h)); });
            }) ||
         is(!condition.cookies.empty(),
            [&] {
              return has_any(condition.cookies,
                             [&](const auto& c) { return has_cookie(head.fields, NamedValue(c)); });
            }) ||
         is(!condition.query.empty(), [&] { return has_parameter(rule, condition, head.path); }) ||
         is(!condition.networks.empty(),
            [&] {
              return has_any(condition.networks, [&](const Cidr& n) { return n.contains(subject.client()); });
            }) ||
         is(!condition.countries.empty(),
            [&] { return has_entry(condition.countries, subject.client_location().country); }) ||
         is(!condition.continents.empty(),
            [&] { return has_continent(condition.continents, subject.client_location().continent); }) ||
         is(!condition.systems.empty(),
            [&] { return has_entry(condition.systems, subject.client_location().asn); });
}

// Returns true if the condition tests an attribute outside the cache key. Scheme and host are always in the
// key; the query is not, because a site may drop it.
bool is_set_beyond_key(const RuleConditionConfig& condition) {
  return !condition.headers.empty() || !condition.cookies.empty() || !condition.networks.empty() ||
         !condition.query.empty() || !condition.methods.empty() || config::needs_client_location(condition);
}

}  // namespace

bool rule_conditions_match(const config::RuleConfig& rule, const RuleMatchInput& subject) {
  return !any_key_evaluates_to(rule, rule.when, subject, false) &&
         !any_key_evaluates_to(rule, rule.unless, subject, true);
}

bool has_conditions_outside_cache_key(const config::RuleConfig& rule) {
  return is_set_beyond_key(rule.when) || is_set_beyond_key(rule.unless);
}

}  // namespace meridian::edge
