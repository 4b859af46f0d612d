#include "control-plane/dns/fleet_event_stream.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "control-plane/dns/control_clients.h"
#include "control-plane/dns/saved_state.h"
#include "lib/base/backoff.h"
#include "lib/wire/region_drain.h"

namespace meridian::name_server {
namespace {

constexpr std::int64_t kFirstPauseMs = 100;
// A node without its store is followed for this long before the next one is tried.
constexpr std::int64_t kStaleNodeMs = 4000;

wire::JsonLimits state_limits() {
  wire::JsonLimits limits;
  limits.bytes = wire::kMaxEventBytes;
  limits.values = 4'000'000;
  return limits;
}

Failure bad_event(std::string_view why) {
  return fail(ErrorCode::kInvalid, ErrorSource::kOperator, std::string(why));
}

template <class Value>
void notify_if_changed(Value value, std::optional<Value>& notified,
                       const std::function<void(const Value&)>& callback) {
  if (notified != value) callback(notified.emplace(std::move(value)));
}

}  // namespace

Result<std::unique_ptr<FleetEventStream>> FleetEventStream::create(
    EventLoop& loop, const config::DnsControlConfig& config, std::shared_ptr<ControlNodeAddresses> addresses,
    Callbacks callbacks, Logger logger) {
  std::unique_ptr<FleetEventStream> stream(
      new FleetEventStream(loop, config, std::move(callbacks), std::move(logger)));
  if (Result<void> opened = stream->open(std::move(addresses)); !opened) return Failure(opened.error());
  return stream;
}

FleetEventStream::FleetEventStream(EventLoop& loop, const config::DnsControlConfig& config,
                                   Callbacks callbacks, Logger logger)
    : loop_(loop),
      config_(config),
      callbacks_(std::move(callbacks)),
      logger_(std::move(logger)),
      resolver_(Resolver::create(loop, {})),
      retry_(loop, [this] { connect(); }) {}

Result<void> FleetEventStream::open(std::shared_ptr<ControlNodeAddresses> addresses) {
  auto nodes = make_control_clients(loop_, *resolver_, config_, std::move(addresses));
  if (!nodes) return Failure(nodes.error());
  nodes_ = *std::move(nodes);
  if (Result<void> loaded = reload_api_token(config_, *nodes_); !loaded) return loaded;
  hold_reporter_ = std::make_unique<recovery::HoldReporter>(recovery::HoldReporter::Dependencies{
      loop_, *nodes_, [this](const recovery::HoldAnswer& answer) { on_hold_answer(answer); }, logger_});
  const recovery::HistoryMark saved = load_retained_state(config_.data_folder, retained_);
  era_ = saved.era;
  seq_ = saved.seq;
  chain_ = saved.check;
  callbacks_.own_steering(retained_.report() != nullptr);
  // Start at a random control node, to spread the name servers across the nodes.
  node_ = loop_.random().next_u64() % nodes_->size();
  retry_.arm(1);
  return {};
}

void FleetEventStream::connect() {
  static_cast<void>(reload_api_token(config_, *nodes_));
  http::ClientRequest request;
  request.target = "/v1/stream";
  // With the position, a node that lags sends no older snapshot, and one that has lost entries says so.
  if (seq_ != 0) request.target += "?after=" + std::to_string(seq_) + "&snapshot=true";
  request.fields = nodes_->request_headers();
  http::append_field(request.fields, recovery::kMarkField, serialize(history_mark()));
  request.timeout_ms = config_.timeout_ms;
  request.idle_timeout_ms = config_.silence_ms;
  lines_ = std::make_unique<wire::EventStreamParser>();
  has_position_ = false;
  connected_ms_ = loop_.now_ms();
  http::HttpClient::StreamHandlers handlers;
  handlers.on_head = [this](const http::ResponseHead& head) { on_response_head(head); };
  handlers.on_bytes = [this](std::string_view bytes) { on_bytes(bytes); };
  handlers.on_end = [this](const Result<void>& end) {
    disconnect_and_retry(end ? "the control plane ended the stream" : end.error().context);
  };
  stream_ = nodes_->client_at(node_).send_streaming(std::move(request), std::move(handlers));
}

void FleetEventStream::on_response_head(const http::ResponseHead& head) {
  is_lost_ = head.fields.find(recovery::kLostField) != nullptr;
  if (head.status != 200)
    disconnect_and_retry(nodes_->url(node_) + " answered the request for the event stream with status " +
                         std::to_string(head.status));
}

void FleetEventStream::on_bytes(std::string_view bytes) {
  std::vector<wire::ControlStreamEvent> events;
  Result<void> taken = lines_->feed(bytes, events);
  for (const wire::ControlStreamEvent& event : events) {
    if (taken) taken = handle_event(event);
  }
  if (has_unsaved_records_) save_and_report_retained_state();
  if (!taken)
    return disconnect_and_retry(nodes_->url(node_) +
                                " sent an event that cannot be used: " + taken.error().context);
  if (!is_current_ && nodes_->size() > 1 && loop_.now_ms() - connected_ms_ >= kStaleNodeMs)
    return disconnect_and_retry(nodes_->url(node_) + " has lost its store, or the store is full");
  if (!has_position_ || is_connected_) return;
  is_connected_ = true;
  tries_ = 0;
  last_logged_error_.clear();
  logger_.info("following the log of " + nodes_->url(node_));
}

Result<void> FleetEventStream::handle_event(const wire::ControlStreamEvent& event) {
  // Record whether the control node is up to date with its log store. Snapshot events lack this flag, so they
  // leave the old value in place until the next heartbeat.
  if (event.type != wire::ControlStreamEvent::Type::kSnapshot) is_current_ = event.is_current;
  if (event.type == wire::ControlStreamEvent::Type::kSnapshot) return apply_snapshot(event);
  if (!has_position_) return bad_event("the event came before a snapshot");
  if (event.type == wire::ControlStreamEvent::Type::kDelta) return apply_delta(event);
  if (event.seq != seq_ || event.chain != chain_) return bad_event("an earlier event is missing");
  return {};
}

void FleetEventStream::save_and_report_retained_state() {
  has_unsaved_records_ = false;
  hold_reporter_->set_report(retained_.report());
  callbacks_.own_steering(retained_.report() != nullptr);
  writes_.save("the log position", [this] {
    Result<void> saved =
        save_retained_state(config_.data_folder, retained_, history_mark(), has_unsaved_config_);
    if (saved) has_unsaved_config_ = false;
    return saved;
  });
}

void FleetEventStream::on_hold_answer(const recovery::HoldAnswer& answer) {
  if (is_connected_ && has_position_ && retained_.apply_answer(answer, history_mark(), loop_.now_ms()))
    connect();
}

Result<wire::Json> FleetEventStream::filter_snapshot(const wire::ControlStreamEvent& snapshot) {
  const Result<wire::Json> state = wire::Json::parse(snapshot.body, state_limits());
  if (!state) return Failure(state.error());
  recovery::Sections sections;
  for (const std::string& name : state->member_names()) {
    if (name != "purges") sections.emplace_back(name, state->find(name)->to_text());
  }
  const auto lost = std::exchange(is_lost_, false) ? std::optional(history_mark()) : std::nullopt;
  if (lost) callbacks_.own_steering(true);
  era_ = recovery::member_of(recovery::member_of(*state, "purges"), "era").number().value_or(0);
  has_unsaved_records_ = has_unsaved_config_ = true;
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object();
  for (const auto& [name, json] : retained_.filter_snapshot(std::move(sections), snapshot.time_ms, lost))
    writer.key(name).raw_json(json);
  writer.end_object();
  return wire::Json::parse(text, state_limits());
}

Result<void> FleetEventStream::apply_snapshot(const wire::ControlStreamEvent& snapshot) {
  const Result<wire::Json> state = filter_snapshot(snapshot);
  if (!state) return Failure(state.error());
  fleet_ = wire::FleetConfigVersions();
  if (const wire::Json* const config = state->find("config")) {
    Result<wire::FleetConfigVersions> fleet = wire::FleetConfigVersions::parse(*config);
    if (!fleet) return Failure(fleet.error());
    fleet_ = *std::move(fleet);
  }
  verdicts_.clear();
  if (const wire::Json* const verdicts = state->find("verdicts")) {
    for (const wire::Json& verdict : verdicts->items()) apply_verdict(verdict);
  }
  draining_ = steering::DrainingRegions();
  ordered_.clear();
  notified_draining_.reset();
  edges_.clear();
  if (const wire::Json* const edges = state->find("edges")) {
    for (const wire::Json& edge : edges->items()) apply_edge_record(edge);
  }
  if (const wire::Json* const drains = state->find("drains")) {
    for (const wire::Json& drain : drains->items()) apply_drain_record(drain);
  }
  map_ = wire::SteeringMapAssembler();
  if (const wire::Json* const logged = state->find("map")) {
    Result<wire::SteeringMapAssembler> map = wire::SteeringMapAssembler::parse(*logged);
    if (!map) return Failure(map.error());
    map_ = *std::move(map);
  }
  has_position_ = true;
  seq_ = snapshot.seq;
  chain_ = snapshot.chain;
  notify_config_changed();
  notify_state();
  return {};
}

Result<void> FleetEventStream::apply_delta(const wire::ControlStreamEvent& delta) {
  const std::uint64_t chain =
      wire::extend_log_checksum(chain_, delta.seq, delta.time_ms, delta.kind, delta.body);
  if (delta.prev != seq_ || delta.chain != chain) return bad_event("an earlier event is missing");
  seq_ = delta.seq;
  chain_ = chain;
  if (delta.kind == "purge") return {};
  if (delta.kind != wire::SteeringMapAssembler::kKind && delta.kind != "config-part")
    has_unsaved_records_ = true;
  if (wire::FleetConfigVersions::handles_entry_kind(delta.kind)) has_unsaved_config_ = true;
  const std::optional<wire::ControlStreamEvent> filtered = retained_.filter_delta(delta);
  if (!filtered) return {};
  const Result<wire::Json> entry = wire::Json::parse(filtered->body, state_limits());
  if (!entry) return Failure(entry.error());
  current_entry_time_ms_ = delta.time_ms;
  apply_log_entry(delta.kind, *entry);
  current_entry_time_ms_.reset();
  return {};
}

// Applies a log entry. Entries of other kinds and entries that cannot be applied are ignored: they are
// irrelevant here or come from a later release, and the next snapshot includes their effect.
void FleetEventStream::apply_log_entry(std::string_view kind, const wire::Json& entry) {
  if (kind == "verdict") {
    apply_verdict(entry);
  } else if (kind == "edge") {
    apply_edge_record(entry);
  } else if (kind == wire::kRegionDrainKind) {
    apply_drain_record(entry);
  } else if (kind == wire::SteeringMapAssembler::kKind) {
    if (!map_.apply_chunk_entry(entry)) return;
  } else {
    if (wire::FleetConfigVersions::handles_entry_kind(kind) && fleet_.apply_log_entry(kind, entry))
      notify_config_changed();
    return;
  }
  if (!notify_.is_armed()) notify_.arm(1);
}

void FleetEventStream::apply_verdict(const wire::Json& json) {
  if (Result<wire::RegionHealthVerdict> verdict = wire::parse_verdict(json))
    verdicts_.insert_or_assign(verdict->region, *verdict);
}

void FleetEventStream::apply_drain_record(const wire::Json& record) {
  const Result<wire::RegionDrain> drain = wire::parse_region_drain(record);
  if (!drain) return;
  draining_.apply_drain(*drain);
  ordered_.erase(drain->region);
  if (drain->draining) ordered_[drain->region] = {drain->at_once, drain->is_withheld};
  // Even a drain that ends within the same batch may be the newest one that a neighbour knows.
  notified_draining_.reset();
}

void FleetEventStream::apply_edge_record(const wire::Json& record) {
  const wire::EdgeRecordView edge = wire::parse_edge_record_view(record);
  draining_.apply_edge_update(edge);
  edges_.apply_edge_update(edge);
}

// A stalled stream delivers many entries at once. Only their result is passed on, because an outage that has
// long ended must not move clients.
void FleetEventStream::notify_state() {
  auto verdicts = verdicts_ | std::views::values | std::ranges::to<std::vector>();
  notify_if_changed(std::move(verdicts), notified_verdicts_, callbacks_.verdicts);
  wire::Drains drains = ordered_;
  for (const std::string& region : draining_.region_names()) drains.try_emplace(region);
  if (std::exchange(notified_draining_, drains) != drains) callbacks_.draining({era_, seq_, drains});
  notify_if_changed(edges_.participating_edges(), notified_edges_, callbacks_.edges);
  notify_if_changed(map_.text(), notified_map_, callbacks_.map);
}

void FleetEventStream::notify_config_changed() {
  const wire::FleetConfigVersion* const stable_config = fleet_.stable_version();
  if (stable_config == nullptr || stable_config->digest == notified_config_digest_) return;
  notified_config_digest_ = stable_config->digest;
  callbacks_.fleet_config(*stable_config);
}

void FleetEventStream::disconnect_and_retry(const std::string& why) {
  stream_.reset();
  is_connected_ = false;
  // Log only when the error changes, not at every reconnection attempt.
  if (why != last_logged_error_)
    logger_.warning("no event stream, so the last document stays in use: " + why);
  last_logged_error_ = why;
  node_ = nodes_->next_after(node_);
  const std::int64_t longest = Backoff(kFirstPauseMs, config_.retry_ms).delay_ms(tries_++ / nodes_->size());
  // Add jitter, so that name servers that lost the same control node do not all reconnect at once.
  retry_.arm(longest / 2 + full_jitter(longest - 1, loop_.random().next_u64()) / 2 + 1);
}

}  // namespace meridian::name_server
