#include "control-plane/rollout/response_comparison.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <string_view>

namespace meridian::control {
namespace {

using ResponseCount = std::uint64_t ErrorCounts::*;

constexpr std::uint64_t kMinClientErrorRisePpm = 100'000;
constexpr std::uint64_t kMinRedirectRisePpm = 250'000;
constexpr double kMinStandardErrors = 3;

double share_of_classified(const ErrorCounts& counts, ResponseCount kind) {
  return static_cast<double>(std::min(counts.*kind, counts.classified)) /
         static_cast<double>(counts.classified);
}

// Returns a description of the rise if the share of `kind` exceeds every usable reference by more than
// `min_rise_ppm` and the error budget; otherwise "".
std::string describe_rise(const CanaryResponses& responses, const wire::RolloutPlan& plan, ResponseCount kind,
                          std::uint64_t min_rise_ppm, std::string_view what) {
  const std::uint64_t min_requests = std::max<std::uint64_t>(plan.min_requests, 1);
  const ErrorCounts& now = responses.with_version;
  if (now.classified < min_requests) return {};
  const double share = share_of_classified(now, kind);
  const double allowed = static_cast<double>(std::max(min_rise_ppm, plan.error_budget_ppm)) / 1e6;
  std::optional<double> highest;
  for (const ErrorCounts* const reference : {&responses.before_version, &responses.other_edges}) {
    if (reference->classified < min_requests) continue;
    const double usual = share_of_classified(*reference, kind);
    const double variance = share * (1 - share) / static_cast<double>(now.classified) +
                            usual * (1 - usual) / static_cast<double>(reference->classified);
    if (share - usual <= std::max(allowed, kMinStandardErrors * std::sqrt(variance))) return {};
    highest = std::max(highest.value_or(0), usual);
  }
  if (!highest) return {};
  const auto percent = [](double value) {
    return format_ppm_as_percent(static_cast<std::uint64_t>(std::llround(value * 1e6)));
  };
  return percent(share) + " of " + std::to_string(now.classified) + " requests " + std::string(what) +
         ", compared with " + percent(*highest) + " before or on other edges";
}

}  // namespace

std::string format_ppm_as_percent(std::uint64_t ppm) {
  const std::string digits = std::to_string(ppm % 10'000 / 100);
  return std::to_string(ppm / 10'000) + "." + std::string(2 - digits.size(), '0') + digits + " %";
}

std::string find_response_regression(const CanaryResponses& responses, const wire::RolloutPlan& plan) {
  // An edge reports a lost host only if a site served it before, which rules out bots.
  const bool has_lost_host = !responses.lost_host.empty();
  std::string why = describe_rise(
      responses, plan, &ErrorCounts::unknown_hosts, has_lost_host ? 0 : kMinClientErrorRisePpm,
      "are for hosts without a site" + (has_lost_host ? " (" + responses.lost_host + ")" : std::string()));
  if (why.empty())
    why = describe_rise(responses, plan, &ErrorCounts::client_errors, kMinClientErrorRisePpm,
                        "get a 4xx status");
  if (why.empty())
    why = describe_rise(responses, plan, &ErrorCounts::redirects, kMinRedirectRisePpm, "get a 3xx status");
  return why.empty() ? why : why + "; if that is intended, apply with a higher --error-budget";
}

}  // namespace meridian::control
