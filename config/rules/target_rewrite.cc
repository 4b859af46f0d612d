#include "config/rules/target_rewrite.h"

#include <algorithm>

#include "config/schema/values.h"
#include "config/yaml/short_forms.h"
#include "lib/base/work_budget.h"
#include "lib/http/text/chars.h"
#include "lib/http/url/location.h"
#include "lib/http/url/path_interpretations.h"

namespace meridian::config {

TargetRewrite::TargetRewrite(std::string_view rewrite, CapturePatterns patterns,
                             std::string_view strip_prefix, std::string_view index)
    : index_(index) {
  if (is_template(rewrite)) {
    target_ = ValueTemplate(expand_short_target(rewrite), TemplatePlace::kUrl, std::move(patterns));
  } else if (!strip_prefix.empty()) {
    prefix_ = parse_list_item(PathPatterns{}, strip_prefix).value_or("");
    while (prefix_.ends_with('/')) prefix_.pop_back();
  }
}

TargetRewrite TargetRewrite::for_further_attempt(std::string_view rewrite, const CapturePatterns& patterns,
                                                 std::string_view index) {
  TargetRewrite made(rewrite, patterns, {}, index);
  const PlaceholderSet used = made.target_.placeholders();
  if ((used & kResponsePlaceholder) != 0 || (used & (kPathPlaceholder | kCapturePlaceholder)) == 0)
    made.target_ = ValueTemplate(rewrite, TemplatePlace::kUrl, patterns);
  return made;
}

std::optional<std::string> TargetRewrite::apply(const TemplateInput& input,
                                                std::string_view sent_target) const {
  const std::string_view path = input.path();
  const bool has_prefix = http::has_leading_segments(path, prefix_);
  if (target_.empty() && !has_prefix && (index_.empty() || !path.ends_with('/')))
    return std::string(sent_target);

  std::string target;
  if (target_.empty()) {
    const std::string_view rest = path.substr(has_prefix ? prefix_.size() : 0);
    target.append("/").append(rest.substr(std::min(rest.find_first_not_of('/'), rest.size())));
    target.append(input.query());
  } else {
    target_.append_to(input, target);
    if (is_over_budget_at("`rewrite`")) return std::nullopt;
    if (target.empty() || target.front() == '?') target.insert(0, "/");
    if (target.find('?') == target.size() - 1) target.pop_back();
  }
  const std::size_t path_end = std::min(target.find('?'), target.size());
  if (!target.starts_with('/') || !std::ranges::all_of(target, http::is_target_char) ||
      !http::UrlPathInterpretations().compute_for_path(std::string_view(target).substr(0, path_end)))
    return std::nullopt;
  if (target[path_end - 1] == '/') target.insert(path_end, index_);
  return target;
}

}  // namespace meridian::config
