#include "lib/stats/impairment_detector.h"

#include <algorithm>
#include <utility>

#include "lib/stats/series.h"

namespace meridian::stats {
namespace {

constexpr auto kImpairmentRules = [] {
  using enum ImpairmentRule::Test;
  constexpr double kThreeDaysS = 3 * 86'400;
  return std::to_array<ImpairmentRule>({
      {"meridian_edge_connections_without_descriptor_total", kRises, 0, "", 0, "descriptors",
       kNoDescriptorsCause, true},
      {"process_open_fds", kAbove, 0.8, "process_max_fds", 15, "descriptors",
       "over 80 % of the file descriptors are in use; raise LimitNOFILE"},
      {"meridian_bugs_total", kAbove, 0, "", 0, "bug",
       "the program has survived an internal error; please report it"},
      {"meridian_log_messages_dropped_total", kRises, 0, "", 0, "log",
       "messages are lost, because nothing reads standard error"},
      {"meridian_edge_log_lines_dropped_total", kRises, 0, "meridian_edge_log_lines_total", 0, "access log",
       "lines of the access log are lost, because its disk is full or slow"},
      {"meridian_edge_spans_total/lost", kRises, 0, "meridian_edge_spans_total/sent", 15, "tracing",
       "spans are lost, because the collector does not accept them"},
      {"meridian_edge_overload_shed_total", kRises, 0, "", 15, "overload",
       "the edge refuses requests because of overload"},
      {"meridian_edge_limit_reached_total/connections", kRises, 0, "", 15, "connections",
       "the edge has reached its limit of connections", true},
      // Probes come from other networks and have current TLS, so they can pass where all clients fail.
      {"meridian_edge_bad_requests_total/proxy-header-missing", kOutnumbers, 15,
       "meridian_edge_requests_total", 15, "listeners",
       "most connections are closed for lack of a PROXY header; `proxy_protocol` must list only load "
       "balancers"},
      {"meridian_edge_tls_handshakes_total/failed", kOutnumbers, 15, "meridian_edge_requests_total", 15,
       "listeners",
       "most TLS handshakes fail; check `min_version`, the certificates and the other `tls` settings"},
      {"meridian_edge_limit_reached_total/fills", kRises, 0, "", 15, "fills",
       "the edge keeps reaching its limit of memory for fills"},
      {"meridian_edge_limit_reached_total/served_at_once", kRises, 0, "", 15, "peer requests",
       "the edge keeps reaching the limit `served_at_once`"},
      {"meridian_edge_limit_reached_total/reserve", kRises, 0, "", 15, "descriptors",
       "the edge closes idle connections for lack of file descriptors; raise LimitNOFILE"},
      {"meridian_edge_error_answers_total/edge", kShareAbove, 0.0005, "meridian_edge_requests_total", 7200,
       "errors",
       "for hours, the edge has failed over 0.05 % of requests; `meridian top --by error` says why"},
      {"meridian_edge_control_silence_seconds", kAbove, 240, "", 0, "purges",
       "the edge gets no events from the control plane"},
      {"meridian_edge_control_distrust", kAbove, 0, "", 300, "cache",
       "every stored response is revalidated, because purges may be missing"},
      {"meridian_edge_acme_certificates/configured,ending", kAbove, 0, "", 0, "renewal",
       "a certificate is near its end; `meridian certificates` says why it is not renewed"},
      {"meridian_edge_acme_certificates/configured,missing", kAbove, 0, "", 1800, "acme",
       "a host gets no certificate; `meridian certificates` says why"},
      {"meridian_edge_access_sources_failing", kAbove, 0, "", 300, "access keys",
       "the keys or users of a `require` cannot be refreshed"},
      {"meridian_edge_names_out_of_date_seconds", kAbove, 3600, "", 0, "resolver",
       "a name has not been resolved for an hour"},
      {"meridian_control_certificate_left_seconds", kBelow, kThreeDaysS, "", 600, "certificate",
       "a certificate of the cluster expires within three days"},
      {"meridian_control_compaction_failures_total", kRises, 0, "meridian_control_compactions_total", 0,
       "compaction", "the log cannot be compacted, so it keeps growing"},
      {"meridian_dns_control_up", kBelow, 1, "", 60, "control plane",
       "the name server gets no events from the control plane"},
  });
}();

// Collects each series of the rules' metrics. A metric's name alone gets the sum of its series, or their
// minimum for kBelow.
class ImpairmentValueReader final : public SeriesVisitor {
 public:
  ImpairmentDetector::Values values;

 private:
  void begin_metric(const MetricDefinition& row) override {
    rule_ = std::ranges::find_if(kImpairmentRules, [&](const ImpairmentRule& each) {
      return each.series.starts_with(row.name) || each.other_series.starts_with(row.name);
    });
  }
  void on_sample(const MetricDefinition& row, std::span<const Label> labels, double value) override {
    if (rule_ == kImpairmentRules.end()) return;
    std::string name(row.name);
    if (const auto [all, is_first] = values.emplace(name, value); !is_first)
      all->second =
          rule_->test == ImpairmentRule::Test::kBelow ? std::min(all->second, value) : all->second + value;
    for (const Label& label : labels) name.append(&label == labels.data() ? "/" : ",").append(label.value);
    values.emplace(name, value);
  }
  void on_histogram(const MetricDefinition&, std::span<const Label>, std::span<const std::uint64_t>,
                    const BucketExemplars&) override {}

  const ImpairmentRule* rule_ = nullptr;
};

}  // namespace

std::span<const ImpairmentRule> impairment_rules() { return kImpairmentRules; }

void ImpairmentDetector::poll(MetricsRegistry& registry, std::int64_t now_ms) {
  if (now_ms < next_ms_ || std::exchange(next_ms_, now_ms + kIntervalMs) == 0) return;
  MetricsSnapshot snapshot = registry.run_source_callbacks();
  registry.read_thread_counters(snapshot);
  ImpairmentValueReader reader;
  visit_series(snapshot, reader);
  evaluate(std::move(reader.values), now_ms);
}

bool ImpairmentDetector::holds(const ImpairmentRule& rule, const Values& values) {
  if (!values.contains(rule.series)) return false;
  const auto value = [](const Values& all, std::string_view series, double fallback = 0) {
    const auto found = all.find(series);
    return found == all.end() ? fallback : found->second;
  };
  if (rule.test == ImpairmentRule::Test::kBelow) return value(values, rule.series) < rule.bound;
  if (rule.test == ImpairmentRule::Test::kAbove)
    return value(values, rule.series) > rule.bound * value(values, rule.other_series, 1);
  const auto increase = [&](std::string_view series) {
    return value(values, series) - value(previous_, series);
  };
  if (rule.test == ImpairmentRule::Test::kOutnumbers)
    return increase(rule.series) > std::max(rule.bound, increase(rule.other_series));
  if (rule.test == ImpairmentRule::Test::kShareAbove) {
    constexpr double kDecay = 0.983;  // for each interval, which makes a half-life of 10 minutes
    auto& [part, whole] = increases_[&rule];
    part = part * kDecay + increase(rule.series);
    whole = whole * kDecay + increase(rule.other_series);
    return part > std::max(0.1, rule.bound * whole);
  }
  return increase(rule.series) > 0 ||
         (since_ms_.contains(&rule) && !rule.other_series.empty() && increase(rule.other_series) <= 0);
}

void ImpairmentDetector::evaluate(Values values, std::int64_t now_ms) {
  impairments_.clear();
  for (const ImpairmentRule& rule : kImpairmentRules) {
    if (!holds(rule, values))
      since_ms_.erase(&rule);
    else if ((now_ms - since_ms_.try_emplace(&rule, now_ms).first->second) / 1000 >= rule.min_duration_s &&
             std::ranges::count(impairments_, rule.subject, &ImpairmentRule::subject) == 0)
      impairments_.push_back(&rule);
  }
  previous_ = std::move(values);
}

}  // namespace meridian::stats
