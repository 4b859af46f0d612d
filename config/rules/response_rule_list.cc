#include "config/rules/response_rule_list.h"

#include <algorithm>

#include "config/rules/work_limits.h"
#include "lib/http/url/query_and_cookies.h"

namespace meridian::config {
namespace {

std::string_view name_in_sole_placeholder(std::string_view pattern, std::string_view opening) {
  if (!pattern.starts_with(opening) || pattern.find('}') != pattern.size() - 1) return {};
  return pattern.substr(opening.size(), pattern.size() - opening.size() - 1);
}

// Returns true if a Set-Cookie value repeats the request's cookie `name`, and the request has no second
// value.
bool renews_request_cookie(std::string_view set_cookie, std::string_view name,
                           const http::FieldList& request) {
  const std::string_view pair = http::trim(set_cookie.substr(0, set_cookie.find(';')));
  bool has_same = false;
  bool has_other = false;
  http::for_each_cookie(request, [&](std::string_view each, std::string_view, std::string_view whole) {
    spend_work(16 + whole.size(), "testing conditions");
    if (each == name) (whole == pair ? has_same : has_other) = true;
  });
  return has_same && !has_other;
}

}  // namespace

std::string_view compared_request_header(std::string_view pattern) {
  return name_in_sole_placeholder(pattern, "{header:");
}

std::string_view compared_request_cookie(std::string_view pattern) {
  return name_in_sole_placeholder(pattern, "{cookie:");
}

ResponseCondition::ResponseCondition(const ResponseConditionConfig& config) : statuses_(config.statuses) {
  for (const std::string_view entry : config.headers) {
    const std::string_view name = entry.substr(0, entry.find('='));
    const std::string_view value = name == entry ? "*" : entry.substr(name.size() + 1);
    headers_.push_back({std::string(name), http::TextPattern(value),
                        std::string(compared_request_header(value)),
                        std::string(compared_request_cookie(value))});
  }
}

bool ResponseCondition::any_key_is(bool wanted, int status, const http::FieldList& response,
                                   const http::FieldList& request) const {
  const auto has_status = [status](const StatusRange& range) {
    // A 304 stands for the 200 whose headers it updates.
    if (status == 304) return range.first == 200 || range.first == 304;
    return (status >= range.first && status <= range.last) || (status == 206 && range.first == 200);
  };
  const auto has_header = [&](const HeaderTest& test) {
    if (!spend_work(16 * (1 + response.size() + request.size()), "testing conditions")) return false;
    const http::Field* const other =
        test.request_header.empty() ? nullptr : request.find(test.request_header);
    return std::any_of(response.begin(), response.end(), [&](const http::Field& field) {
      if (!http::equals_ignoring_case(field.name, test.name) || is_over_budget()) return false;
      if (!test.request_cookie.empty())
        return renews_request_cookie(field.value, test.request_cookie, request);
      return test.request_header.empty() ? test.value.matches(field.value)
                                         : other != nullptr && other->value == field.value;
    });
  };
  return (!statuses_.empty() && std::ranges::any_of(statuses_, has_status) == wanted) ||
         (!headers_.empty() && std::ranges::any_of(headers_, has_header) == wanted);
}

ResponseRuleList::ResponseRuleList(const SiteConfig& site, const CapturePatterns& patterns) {
  for (const ResponseRuleConfig& config : site.on_response) {
    const bool has_target = config.next && TargetRewrite::is_template(config.next->rewrite);
    rules_.push_back({config, ResponseCondition(config.when), ResponseCondition(config.unless),
                      HeaderEdits(config.response_headers, HeaderEdits::Direction::kResponse,
                                  [&](const HeaderValue&) { return patterns; }),
                      has_target
                          ? TargetRewrite::for_further_attempt(config.next->rewrite, patterns, site.index)
                          : TargetRewrite()});
    Rule& rule = rules_.back();
    if (!config.when.statuses.empty() || config.status != 0) rule.headers.apply_to_all_statuses();
    has_further_attempts_ |= config.next || !config.follow.empty();
    has_file_references_ |= rule.names_file();
    changes_storage_ |= !config.may_store || config.ttl_s != 0;
    changes_delivery_ |= rule.changes_delivery();
    delivery_reads_headers_ |=
        rule.changes_delivery() && (rule.when.reads_headers() || rule.unless.reads_headers());
  }
}

ResponseRuleList::StorageEffect ResponseRuleList::storage_effect(const http::ResponseHead& response,
                                                                 const http::FieldList& request) const {
  StorageEffect effect;
  WorkBudget budget(kRequestWork);
  const WorkBudget::Scope scope(&budget);
  for (const Rule& rule : rules_) {
    if ((rule.config.may_store && rule.config.ttl_s == 0) ||
        !rule.matches(response.status, response.fields, request))
      continue;
    effect.may_store = effect.may_store && rule.config.may_store;
    if (rule.config.ttl_s != 0) effect.lifetime_s = rule.config.ttl_s;
  }
  return budget.is_exceeded() ? StorageEffect{.may_store = false} : effect;
}

ResponseRuleList::DeliveryEffect ResponseRuleList::delivery_effect(int status,
                                                                   const http::FieldList& response,
                                                                   const http::FieldList& request) const {
  DeliveryEffect effect{.status = status};
  for (std::size_t i = 0; i < rules_.size(); ++i) {
    const Rule& rule = rules_[i];
    if (!rule.changes_delivery() || !rule.matches(status, response, request)) continue;
    if (!rule.headers.empty()) effect.editing_rules |= std::uint64_t{1} << i;
    effect.uses_error_page = effect.uses_error_page || rule.config.uses_error_page;
    // A range and a 304 refer to a 200, so their bodies cannot be sent under another status.
    const bool is_dependent = status == 206 || status == 304;
    if (rule.config.status == 0 || (is_dependent && rule.config.status < 400)) continue;
    effect.status = static_cast<int>(rule.config.status);
    effect.uses_error_page = effect.uses_error_page || is_dependent;
  }
  effect.uses_error_page = effect.uses_error_page && effect.status >= 400;
  return is_over_budget_at("`on_response`") ? DeliveryEffect{.status = status} : effect;
}

}  // namespace meridian::config
