#include "edge/certificates/fleet_certificate_source.h"

#include <utility>

#include "lib/wire/json_object_reader.h"

namespace meridian::edge {
namespace {

constexpr std::string_view kSecretsFile = "fleet.secrets";
constexpr std::size_t kMaxRecordLineBytes = 256 * 1024;
constexpr std::size_t kMaxHostsPerRequest = 400;
constexpr std::size_t kMaxFleetDemands = 64;
constexpr std::size_t kStoredAtOnce = 16;  // files written per batch, each with its own fsync
constexpr std::size_t kForgottenAtOnce = 8;
constexpr std::int64_t kStoreAgainMs = 10'000;
constexpr std::int64_t kSweepMs = 60'000;

}  // namespace

FleetCertificateSource::FleetCertificateSource(Dependencies parts, config::ControlLinkConfig link,
                                               std::unique_ptr<ControlNodeClients> servers)
    : deps_(std::move(parts)),
      link_(std::move(link)),
      servers_(std::move(servers)),
      forgotten_gate_(deps_, *this),
      follow_(deps_.loop, [this] { open_certificate_stream(); }),
      request_timer_(deps_.loop, [this] { request_pending_certificates(); }),
      store_(deps_.loop, [this] { save_pending_records(); }),
      sweep_(deps_.loop, [this] { drop_obsolete_records(); }) {
  for (acme::Record& record : deps_.folder.read_all(deps_.logger))
    deps_.certificates.put_record(std::move(record));
  const Result<std::optional<std::string>> kept = deps_.folder.read_file(kSecretsFile);
  if (kept && *kept) {
    const Result<wire::Json> json = wire::Json::parse(**kept);
    if (json && apply_secrets(*json)) are_secrets_stored_ = true;
  }
  follow_.arm(0);
  sweep_.arm(kSweepMs);
}

void FleetCertificateSource::apply_settings(std::shared_ptr<const acme::AcmeSettings> settings,
                                            bool prefers_tls) {
  settings_ = std::move(settings);
  prefers_tls_ = prefers_tls;
  pending_hosts_ = settings_ == nullptr ? acme::HostNameSet() : settings_->names;
  request_timer_.arm(0);
  if (settings_ == nullptr) {
    progress_reporter_.reset();
  } else if (progress_reporter_ == nullptr) {
    progress_reporter_ =
        std::make_unique<CertificateProgressReporter>(CertificateProgressReporter::Dependencies{
            deps_.loop, *servers_, link_, position_, deps_.logger, [this] { request_timer_.arm(0); }});
  }
  // If the certificate stream is down, reconnect now. The new configuration came from a control node, so one
  // is reachable.
  if (stream_ == nullptr) follow_.arm(0);
}

// --- Certificate stream

void FleetCertificateSource::open_certificate_stream() {
  http::ClientRequest request;
  request.target = std::string(CertificateProgressReporter::kRoute) +
                   "?private_names=1&era=" + std::to_string(position_.era) +
                   "&after=" + std::to_string(position_.revision);
  request.fields = servers_->request_headers();
  request.timeout_ms = link_.timeout_ms;
  request.idle_timeout_ms = link_.silence_ms;
  rest_.clear();
  stream_ = servers_->client_at(server_).send_streaming(
      std::move(request),
      {.on_head =
           [this](const http::ResponseHead& head) {
             if (head.status != 200)
               on_stream_lost("the node answers with status " + std::to_string(head.status));
           },
       .on_bytes = [this](std::string_view bytes) { on_stream_bytes(bytes); },
       .on_end =
           [this](const Result<void>& ended) {
             on_stream_lost(ended ? "the node ended the stream" : ended.error().context);
           }});
}

void FleetCertificateSource::on_stream_bytes(std::string_view bytes) {
  rest_.append(bytes);
  for (std::size_t end = rest_.find('\n'); end != std::string::npos; end = rest_.find('\n')) {
    if (const auto taken = handle_stream_line(std::string_view(rest_).substr(0, end)); !taken)
      return on_stream_lost(taken.error().context);
    rest_.erase(0, end + 1);
  }
  if (rest_.size() > kMaxRecordLineBytes) on_stream_lost("a line is too long");
}

Result<void> FleetCertificateSource::handle_stream_line(std::string_view line) {
  const Result<wire::Json> json = wire::Json::parse(line);
  if (!json) return Failure(json.error());
  wire::JsonObjectReader fields(*json, "");
  fields.allow_unknown();
  const std::string event = fields.read_string("event", 1, wire::kMaxAcmeTextBytes);
  if (event == "certificate") {
    const std::uint64_t revision = fields.read_number("revision");
    const wire::Json* const object = fields.read_object("certificate");
    if (object == nullptr) return fields.finish_validation();
    Result<acme::Record> record = wire::parse_managed_certificate(*object, true);
    if (!record) return Failure(record.error());
    if (progress_reporter_ != nullptr && !record->order.challenge.empty())
      progress_reporter_->schedule_report();
    logged_.insert(record->name);
    apply_certificate_record(*std::move(record));
    position_.revision = revision;
    tries_ = 0;
  } else if (event == "fleet") {
    if (auto taken = apply_secrets(*json); !taken) return taken;
    const std::uint64_t era = fields.read_number("era");
    const bool is_other_log = std::exchange(position_.era, era) != era;
    if (is_other_log) {
      position_.revision = 0;
      logged_.clear();
      sweep_.arm(link_.report_interval_ms);
    }
    const std::string thumbprint = acme::get_json_string_member(*json, "thumbprint");
    const bool is_other_account = std::exchange(position_.thumbprint, thumbprint) != thumbprint;
    // Reset the reconnect backoff only from a stream's second "fleet" event on. The first does not show that
    // the stream stays up.
    const bool was_up = std::exchange(is_up_, true);
    if (was_up) tries_ = 0;
    if (is_other_log || !was_up) apply_settings(settings_, prefers_tls_);
    if (is_other_account) request_timer_.arm(0);
    if (progress_reporter_ != nullptr && (is_other_account || !was_up)) progress_reporter_->schedule_report();
  }
  return fields.finish_validation();
}

Result<void> FleetCertificateSource::apply_secrets(const wire::Json& json) {
  wire::JsonObjectReader fields(json, "");
  fields.allow_unknown();
  const std::string thumbprint = fields.read_string("thumbprint", 0, wire::kMaxAcmeTextBytes);
  const std::string tickets = fields.read_string("ticket_secret", 32, wire::kMaxAcmeTextBytes);
  if (auto finished = fields.finish_validation(); !finished) return finished;
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object()
      .key("thumbprint")
      .string(thumbprint)
      .key("ticket_secret")
      .string(tickets)
      .end_object();
  if (text == secrets_) return {};
  secrets_ = std::move(text);
  deps_.certificates.set_account_thumbprint(thumbprint);
  deps_.certificates.certificate_store().set_ticket_secret(tickets);
  are_secrets_stored_ = false;
  store_.arm(0);
  return {};
}

void FleetCertificateSource::apply_certificate_record(acme::Record record) {
  // Keep the current certificate if the received record has none, or has an older, expired one. Such records
  // arrive after the control plane's log was restored from a backup.
  const std::shared_ptr<const acme::Record> held = deps_.certificates.find(record.name);
  if (held != nullptr && record.not_after_ms < std::min(deps_.loop.wall_ms(), held->not_after_ms)) {
    record.chain = held->chain;
    record.key = held->key;
    record.ca_url = held->ca_url;
    record.not_before_ms = held->not_before_ms;
    record.not_after_ms = held->not_after_ms;
  }
  const std::string name = record.name;
  if (!deps_.certificates.put_record(std::move(record))) return;
  unstored_.insert(name);
  if (!store_.is_armed()) store_.arm(0);
}

void FleetCertificateSource::on_stream_lost(const std::string& why) {
  stream_.reset();
  is_up_ = false;
  // Drop existing connections, because the edge's own client certificate may have been renewed.
  servers_->reset_connections();
  if (++tries_ > servers_->size() && settings_ != nullptr && std::exchange(logged_error_, why) != why)
    deps_.logger.warning(
        "cannot get certificates from any control node, so the edge keeps using its current ones: " + why);
  server_ = servers_->next_after(server_);
  follow_.arm(reconnect_backoff_ms(tries_, servers_->size(), link_.retry_ms, deps_.loop.random().next_u64()));
}

// --- Certificate requests

std::unique_ptr<AsyncOperation> FleetCertificateSource::request_certificates(
    const std::vector<std::string>& hosts, bool is_on_demand, AcceptedCallback on_accepted) {
  http::ClientRequest request;
  request.method = "POST";
  request.target = CertificateProgressReporter::kRoute;
  request.fields = servers_->request_headers();
  http::append_field(request.fields, "Content-Type", "application/json");
  request.timeout_ms = link_.timeout_ms;
  wire::JsonWriter writer(request.body);
  writer.begin_object().key("on_demand").boolean(is_on_demand).key("prefers_tls").boolean(prefers_tls_);
  writer.key("hosts").begin_array();
  for (const std::string& host : hosts) writer.string(host);
  writer.end_array().end_object();
  return servers_->client_at(server_).send(
      std::move(request), [on_accepted = std::move(on_accepted)](const Result<http::ClientResponse>& answer) {
        const auto json = wire::Json::parse(answer && answer->status == 200 ? answer->body : "{}");
        acme::HostNameSet taken;
        if (const wire::Json* const list = json ? json->find("taken") : nullptr) {
          for (const wire::Json& host : list->items()) taken.insert(host.text());
        }
        on_accepted(taken);
      });
}

// Asks the control node to obtain certificates for the hosts in `pending_hosts_`. The node accepts a host
// once the configuration version that names it is active on all edges.
void FleetCertificateSource::request_pending_certificates() {
  if (!can_request_certificates() || pending_hosts_request_ != nullptr || pending_hosts_.empty()) return;
  std::vector<std::string> hosts;
  for (auto each = pending_hosts_.begin(); each != pending_hosts_.end() && hosts.size() < kMaxHostsPerRequest;
       ++each) {
    if (wire::is_publicly_certifiable(*each) || progress_reporter_->nodes_support_private_names())
      hosts.push_back(*each);
  }
  if (hosts.empty()) return request_timer_.arm(link_.report_interval_ms);
  pending_hosts_request_ = request_certificates(hosts, false, [this](const acme::HostNameSet& taken) {
    std::size_t done = 0;
    for (const std::string& host : taken) done += pending_hosts_.erase(host);
    request_timer_.arm(done == 0 ? link_.report_interval_ms : 0);
    pending_hosts_request_.reset();
  });
}

void FleetCertificateSource::order_on_demand(const std::string& host, std::function<void()> refused) {
  if (demands_.contains(host)) return;
  if (!can_request_certificates() || demands_.size() == kMaxFleetDemands) return refused();
  demands_[host] = request_certificates(
      {host}, true, [this, host, refused = std::move(refused)](const acme::HostNameSet& taken) {
        if (taken.empty()) refused();
        demands_.erase(host);
      });
}

// --- Persistence

void FleetCertificateSource::save_pending_records() {
  if (!deps_.folder.try_lock()) return store_.arm(kLockPollMs);
  Result<void> written;
  if (!are_secrets_stored_) written = deps_.folder.write_file(kSecretsFile, secrets_);
  are_secrets_stored_ = written.has_value();
  for (std::size_t i = 0; written && i < kStoredAtOnce && !unstored_.empty(); ++i) {
    if (const auto record = deps_.certificates.find(*unstored_.begin()))
      written = deps_.folder.write(*record);
    if (written) unstored_.erase(unstored_.begin());
  }
  if (!written && std::exchange(logged_error_, written.error().context) != written.error().context)
    deps_.logger.error("certificates are in use, but cannot be saved for the next start: " + logged_error_);
  if (!written || !unstored_.empty()) store_.arm(written ? 0 : kStoreAgainMs);
}

// Drops obsolete certificate records (see acme::ExpiryGracePeriod::can_remove_record()). The control plane's
// leader applies the same rule to its own records, and sends no removal events.
void FleetCertificateSource::drop_obsolete_records() {
  sweep_.arm(kSweepMs);
  if (settings_ == nullptr) return;
  deps_.folder.try_lock();
  const std::int64_t now_ms = deps_.loop.wall_ms();
  // If the wall clock has moved backwards, refetch all records, because some may have been dropped too early.
  if (now_ms < dropped_ms_) {
    dropped_ms_ = 0;
    position_.revision = 0;
    open_certificate_stream();
  }
  const ManagedCertificates::Records all = deps_.certificates.all_records();
  for (const auto& [name, record] : all) {
    if (!grace_.can_remove_record(*record, *settings_, now_ms, deps_.loop.now_ms())) continue;
    deps_.folder.remove(name);
    deps_.certificates.remove(name);
    logged_.erase(name);
    dropped_ms_ = now_ms;
  }
  if (can_request_certificates()) order_certs_missing_from_log(all);
}

// Requests the renewal of on-demand certificates that this edge has but the control plane does not. This
// happens after its log was lost or restored from a backup, and nothing else would renew them. Visits the
// hosts round-robin, so that hosts that the application denies do not starve the others.
void FleetCertificateSource::order_certs_missing_from_log(const ManagedCertificates::Records& all) {
  if (!settings_->on_demand) return;
  const std::int64_t now_ms = deps_.loop.wall_ms();
  std::size_t asked = 0;
  for (auto each = all.upper_bound(std::exchange(last_reordered_host_, "")); each != all.end(); ++each) {
    const auto& [name, record] = *each;
    if (logged_.contains(name) || settings_->names.contains(name) || record->chain.empty() ||
        record->renew_ms > now_ms || !acme::needs_certificate(*record, *settings_))
      continue;
    forgotten_gate_.request_approval(name, *settings_->on_demand);
    if (++asked < kForgottenAtOnce) continue;
    last_reordered_host_ = name;
    return;
  }
}

}  // namespace meridian::edge
