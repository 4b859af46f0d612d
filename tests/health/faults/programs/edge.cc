#include <algorithm>
#include <cmath>

#include "config/fleet/origin_addresses.h"
#include "edge/health/fallback_verdicts.h"
#include "lib/probe/observer_thread.h"
#include "lib/probe/probe_answer.h"
#include "tests/health/faults/programs/fleet_document.h"
#include "tests/health/faults/programs/program.h"

namespace meridian::faults {
namespace {

// An edge with the real observer. Its responses, its traffic and the delivery of its reports are modelled.
class Edge final : public Program {
 public:
  Edge(Environment& environment, HostId host, sim::Machine& machine) : Program(environment, host, machine) {
    for (const HostId node : fleet_.control_nodes) links_.push_back({.flow = {host, node, kControlPort}});
    network_.listener(host).respond = [this](const Flow& flow, std::string_view request) {
      return respond(flow.family, request);
    };
    tick_.arm(machine.dice().between(1, kReportIntervalMs));
    const ProgramState state = network_.truth().state_of(host);
    if (state == ProgramState::kUnconfigured) return;
    document_ = &fleet_document(environment.schedule, state == ProgramState::kOutdated);
    const control::HealthProbeSettings& probes = document_->probes;
    observer_.configure(probe::ObserverThread::Settings{
        probes.rules, config::origin_address_rules(machine.ip(), {}), probes.region_addresses,
        probes.region_host_names, probes.sites, probes.origins});
  }

  void on_faults_changed() override {
    if (std::exchange(known_edges_, environment_.joined) == environment_.joined) return;
    std::vector<probe::ObservedEdge> edges;
    for (const HostId edge : fleet_.edges) {
      if (known_edges_[edge])
        edges.push_back(
            {fleet_.hosts[edge].name, fleet_.place_name(fleet_.place_of(edge)), edge_urls(fleet_, edge)});
    }
    if (environment_.schedule.judges_edges) track_edges(edges);
    observer_.set_edges(std::move(edges));
  }
  ~Edge() override { environment_.yielding[host_] = false; }

 private:
  static constexpr std::int64_t kReportIntervalMs = 1000, kReportTimeoutMs = 5000;
  static constexpr std::size_t kReportBytes = 1400, kReceiptBytes = 200, kSmallRequestBytes = 400;

  // The connection to a control node, which carries one report at a time.
  struct ControlLink {
    Flow flow;
    std::int64_t busy_until_ms = 0;
    bool will_succeed = false, has_succeeded = false;
  };

  std::string respond(Family family, std::string_view request) {
    const auto response = [](const std::string& status, const std::string& fields,
                             const std::string& body = "") {
      return "HTTP/1.1 " + status + "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n" + fields +
             "\r\n" + body;
    };
    if (request.find(probe::kHealthProbeHost) != std::string_view::npos) {
      const std::string_view target = request.substr(4, request.find(" HTTP/") - 4);
      wire::EdgeHealthHeader condition = condition_;
      condition.is_isolated = observer_.isolation() != health::Isolation::kNone;
      constexpr std::string_view kAgentField = "User-Agent: ";
      const std::string_view agent = request.substr(request.find(kAgentField) + kAgentField.size());
      if (probe::is_probe_from_other_region(target, agent)) {
        const std::int64_t until_ms = network_.now_ms() + 3000;
        observed_until_ms_[static_cast<std::size_t>(family)] = until_ms;
        if (agent.find(probe::kServingObserverMark) != std::string_view::npos)
          observer_serves_until_ms_ = until_ms;
      }
      condition.is_stranded = observer_.isolation() == health::Isolation::kOwnFault;
      condition.is_detached = std::ranges::none_of(links_, &ControlLink::has_succeeded);
      return response(
          document_ != nullptr ? "200 OK" : "503 Service Unavailable",
          "Meridian-Condition: " + serialize(condition) + "\r\n",
          probe::probe_answer_body(target, document_ != nullptr ? &document_->hosts : nullptr, view_));
    }
    const Site site = request.find("news.test") == std::string_view::npos ? Site::kShop : Site::kNews;
    if (!network_.truth().has_site(host_, site)) return response("421 Misdirected Request", "");
    return response(network_.truth().origin_fetch(host_) == Quality::kFailed ? "502 Bad Gateway" : "200 OK",
                    "Cache-Status: meridian; fwd=uri-miss\r\n");
  }

  // Counts one second of requests from the clients that have this edge's address.
  void serve_clients() {
    const GroundTruth truth = network_.truth();
    bool has_clients = false;
    for (const Family family : fleet_.families) {
      for (const std::uint16_t port : fleet_.ports)
        has_clients = has_clients || truth.connects({fleet_.clients, host_, port, family});
    }
    if (network_.now_ms() >= failing_until_ms_) condition_.failing_sites.clear();
    if (!has_clients || document_ == nullptr || environment_.cached_until_ms[host_] < network_.now_ms())
      return;
    if (environment_.schedule.is_quiet && !machine_.dice().one_in(environment_.schedule.quiet_period_s))
      return;
    const std::uint64_t earlier_requests = traffic_.requests;
    const bool has_hits = environment_.schedule.has_hits;
    const bool fails = truth.origin_fetch(host_) == Quality::kFailed;
    // Small requests hide most of an edge's failure.
    sample_clients(truth, has_hits && fails ? kSmallRequestBytes : kFullPacketBytes);
    // Only some of a loaded edge's requests are sampled, and they vary by a tenth.
    if (const double load = environment_.loads[host_]; load > 0)
      traffic_.requests +=
          (traffic_.requests - earlier_requests) *
          static_cast<std::uint64_t>(load * static_cast<double>(machine_.dice().between(36, 44)));
    std::uint64_t misses = 0;
    for (std::uint64_t i = earlier_requests; i < traffic_.requests; ++i)
      misses += !has_hits || machine_.dice().one_in(4) ? 1 : 0;
    if (has_hits && misses == 0) return;
    traffic_.misses += misses;
    const bool connects = truth.connects({host_, fleet_.origin, kOriginPort});
    if (connects && !fails) ++traffic_.origin_answers;
    if (!connects || (fails && !has_hits)) ++traffic_.origin_failures;
    if (!connects && !fails) ++traffic_.relay_answers;
    if (!fails) return;
    traffic_.failed_requests += misses;
    if (connects) traffic_.failed_misses += misses;
    failing_until_ms_ = network_.now_ms() + 5000;
    condition_.failing_sites.clear();
    for (const auto& site : *document_->probes.sites)
      condition_.failing_sites.push_back(site.host_hashes.front());
  }

  // Each sample is a response of ten segments, of which one is retransmitted if it or the last ACK is lost.
  void sample_clients(const GroundTruth& truth, std::size_t request_bytes) {
    const std::size_t chosen =
        environment_.schedule.is_quiet ? machine_.dice().below(4 * fleet_.families.size()) : 0;
    for (const Family family : fleet_.families) {
      for (std::size_t i = 0; i < 4; ++i) {
        if (environment_.schedule.is_quiet && (i != chosen % 4 || family != fleet_.families[chosen / 4]))
          continue;
        const Flow flow{fleet_.clients, host_, fleet_.ports[i % fleet_.ports.size()], family};
        if (!truth.connects(flow)) continue;
        const auto passes = [&](Sender sender, std::size_t bytes) {
          return 1 - environment_.schedule.impairment(flow, sender, bytes, network_.now_ms()).loss;
        };
        const double clean = std::pow(passes(Sender::kServer, kFullPacketBytes), 10) *
                             passes(Sender::kClient, kSmallPacketBytes);
        if (passes(Sender::kClient, request_bytes) == 0) continue;  // the request never arrives
        ++traffic_.requests;
        ++traffic_.sampled[static_cast<std::size_t>(family)];
        health::NewConnections& arrivals =
            traffic_.new_connections[{flow.port, static_cast<std::size_t>(family)}];
        ++arrivals.sampled;
        const auto delay_ms = [&](Sender sender, std::size_t bytes) {
          return network_.transport().latency_ms(flow) +
                 environment_.schedule.impairment(flow, sender, bytes, network_.now_ms()).delay_ms;
        };
        const std::int64_t rtt_ms =
            delay_ms(Sender::kServer, kFullPacketBytes) + delay_ms(Sender::kClient, kSmallPacketBytes);
        // The edge looks for a connection's first bytes once a second.
        const std::int64_t now_ms = network_.now_ms();
        const std::int64_t wait_ms = std::min<std::int64_t>(
            network_.transport().send_stream(flow, Sender::kClient, std::min(request_bytes, kSegmentBytes),
                                             now_ms) -
                now_ms,
            2000);
        arrivals.delay_ms +=
            static_cast<std::uint64_t>(std::max(rtt_ms, wait_ms - machine_.dice().between(0, 1000)));
        if (static_cast<double>(machine_.dice().below(1000)) < clean * 1000) continue;
        ++traffic_.lossy[static_cast<std::size_t>(family)];
        ++arrivals.lossy;
      }
    }
  }

  void track_edges(const std::vector<probe::ObservedEdge>& edges) {
    for (const probe::ObservedEdge& edge : edges) {
      wire::ControlStreamEvent event;
      event.kind = "edge";
      wire::JsonWriter writer(event.body);
      writer.begin_object()
          .key("name")
          .string(edge.name)
          .key("region")
          .string(edge.region)
          .key("addresses")
          .begin_array();
      for (const std::string& url : edge.addresses) writer.string(url);
      writer.end_array().end_object();
      tracker_.on_delta(event);
    }
    count_votes();
  }

  void count_votes() {
    count_soon_.arm(200);
    verdicts_.update(false, loop_->clock().mono_ms());
    const auto fleet = tracker_.state();
    const health::ServiceRank own = fleet->rank_of_edge(machine_.name(), "shop");
    const bool yields = std::ranges::any_of(fleet->edges, [&](const wire::EdgeRecordView& other) {
      return fleet->rank_of_edge(other.name, "shop") < own;
    });
    if (environment_.yielding[host_] != yields) trace(yields ? "YIELDS" : "yields no more");
    environment_.yielding[host_] = yields;
  }

  void tick() {
    tick_.arm(kReportIntervalMs);
    serve_clients();
    send_reports();
  }

  wire::EdgeStatusReport build_report() {
    wire::EdgeStatusReport report;
    report.edge = machine_.name();
    report.region = machine_.region();
    report.sent_ms = machine_.clock().wall_ms();
    report.requests = traffic_.requests;
    report.started_ms = started_ms_;
    report.health_view = observer_.health_view();
    if (!report.health_view) return report;
    wire::ObserverHealthReport& view = *report.health_view;
    view.next_report_within_ms = kReportIntervalMs;
    for (const ControlLink& link : links_) view.nodes += link.has_succeeded ? 1 : 0;
    if (is_tracing()) trace_view(view);
    return report;
  }

  void send_reports() {
    for (ControlLink& link : links_) {
      if (link.busy_until_ms <= network_.now_ms()) link.has_succeeded = link.will_succeed;
    }
    const auto report = std::make_shared<const wire::EdgeStatusReport>(build_report());
    for (ControlLink& link : links_) {
      if (link.busy_until_ms <= network_.now_ms()) send_report(link, report);
    }
  }

  void send_report(ControlLink& link, const std::shared_ptr<const wire::EdgeStatusReport>& report) {
    const Flow& flow = link.flow;
    link.will_succeed = false;
    if (!has_process(network_.truth().state_of(flow.server)) || network_.truth().round_trip(flow).rejects)
      return;
    TransportModel& transport = network_.transport();
    std::int64_t at_ms = network_.now_ms();
    link.busy_until_ms = at_ms + kReportTimeoutMs;
    if (!link.has_succeeded) at_ms = transport.tls_handshake(flow, transport.tcp_handshake(flow, at_ms));
    at_ms = transport.send_stream(flow, Sender::kClient, kReportBytes, at_ms);
    if (at_ms > link.busy_until_ms || !responds(environment_.schedule.state_of(flow.server, at_ms))) return;
    network_.run_at(at_ms, [&receive = environment_.report_receivers[flow.server], report] {
      if (receive) receive(*report);
    });
    at_ms = transport.send_stream(flow, Sender::kServer, kReceiptBytes, at_ms);
    link.will_succeed = at_ms <= link.busy_until_ms;
    link.busy_until_ms = std::min(link.busy_until_ms, at_ms);
  }

  const std::int64_t started_ms_ = machine_.clock().wall_ms();
  const FleetDocument* document_ = nullptr;
  HostSet known_edges_;
  std::vector<ControlLink> links_;
  wire::EdgeHealthHeader condition_;
  std::string view_;
  health::ClientTraffic traffic_;
  wire::ByFamily<std::int64_t> observed_until_ms_ = {};
  std::int64_t observer_serves_until_ms_ = 0, failing_until_ms_ = 0;
  Timer tick_{*loop_, [this] { tick(); }};
  Timer report_soon_{*loop_, [this] { send_reports(); }};
  probe::ObserverThread observer_{
      {.program = "meridian-edge",
       .self = machine_.name(),
       .lost_requests = nullptr,
       .changed = [this] { report_soon_.arm(10); },
       .logger = logger(),
       .loop = &*loop_,
       .client_traffic =
           [this] {
             traffic_.is_probed_by_edges = {network_.now_ms() < observed_until_ms_[0],
                                            network_.now_ms() < observed_until_ms_[1]};
             traffic_.is_probed_by_serving_edge = network_.now_ms() < observer_serves_until_ms_;
             traffic_.is_drained = environment_.drained[host_];
             return traffic_;
           },
       .on_public_view = [this](const std::string& line) { view_ = line; }}};
  edge::FleetHealthTracker tracker_;
  edge::FallbackVerdicts verdicts_{machine_.name(), observer_, tracker_};
  Timer count_soon_{*loop_, [this] { count_votes(); }};
};

}  // namespace

std::unique_ptr<Program> start_edge(Environment& environment, HostId host, sim::Machine& machine) {
  return std::make_unique<Edge>(environment, host, machine);
}

}  // namespace meridian::faults
