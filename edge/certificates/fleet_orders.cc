#include "edge/certificates/fleet_orders.h"

#include <utility>

#include "lib/wire/json_fields.h"

namespace meridian::edge {
namespace {

constexpr std::string_view kSecretsFile = "fleet.secrets";
constexpr std::size_t kMostRecordLineBytes = 256 * 1024;
constexpr std::size_t kMostWishedHosts = 400;  // in one request
constexpr std::size_t kMostFleetDemands = 64;
constexpr std::size_t kStoredAtOnce = 16;  // files, each with its own sync
constexpr std::size_t kForgottenAtOnce = 8;
constexpr std::int64_t kStoreAgainMs = 10'000;
constexpr std::int64_t kSweepMs = 60'000;

}  // namespace

FleetOrders::FleetOrders(Parts parts, config::ControlLinkConfig link, std::unique_ptr<ControlServers> servers)
    : parts_(std::move(parts)),
      link_(std::move(link)),
      servers_(std::move(servers)),
      forgotten_gate_(parts_, *this),
      follow_(parts_.loop, [this] { follow(); }),
      tell_(parts_.loop, [this] { tell_wishes(); }),
      store_(parts_.loop, [this] { store(); }),
      sweep_(parts_.loop, [this] { sweep(); }) {
  for (acme::Record& record : parts_.folder.read_all(parts_.say)) parts_.held.put(std::move(record));
  const Result<std::optional<std::string>> kept = parts_.folder.read_file(kSecretsFile);
  if (kept && *kept) {
    const Result<wire::Json> json = wire::Json::parse(**kept);
    if (json && take_secrets(*json)) are_secrets_stored_ = true;
  }
  follow_.arm(0);
  sweep_.arm(kSweepMs);
}

void FleetOrders::use(std::shared_ptr<const acme::Settings> settings, bool prefers_tls) {
  settings_ = std::move(settings);
  prefers_tls_ = prefers_tls;
  untold_ = settings_ == nullptr ? acme::Names() : settings_->names;
  tell_.arm(0);
  if (settings_ == nullptr) {
    roll_.reset();
  } else if (roll_ == nullptr) {
    roll_ = std::make_unique<NodeRoll>(
        NodeRoll::Parts{parts_.loop, *servers_, link_, holding_, parts_.say, [this] { tell_.arm(0); }});
  }
  // A configuration has come, so a node answers.
  if (stream_ == nullptr) follow_.arm(0);
}

// --- the stream

void FleetOrders::follow() {
  http::ClientRequest request;
  request.target = std::string(NodeRoll::kRoute) + "?era=" + std::to_string(holding_.era) +
                   "&after=" + std::to_string(holding_.revision);
  request.fields = servers_->fields();
  request.timeout_ms = link_.timeout_ms;
  request.silence_ms = link_.silence_ms;
  rest_.clear();
  stream_ = servers_->at(server_).stream(
      std::move(request), {.on_head =
                               [this](const http::ResponseHead& head) {
                                 if (head.status != 200)
                                   on_lost("the node answers with status " + std::to_string(head.status));
                               },
                           .on_bytes = [this](std::string_view bytes) { on_bytes(bytes); },
                           .on_end =
                               [this](const Result<void>& ended) {
                                 on_lost(ended ? "the node ended the stream" : ended.error().context);
                               }});
}

void FleetOrders::on_bytes(std::string_view bytes) {
  rest_.append(bytes);
  for (std::size_t end = rest_.find('\n'); end != std::string::npos; end = rest_.find('\n')) {
    if (const auto taken = take_line(std::string_view(rest_).substr(0, end)); !taken)
      return on_lost(taken.error().context);
    rest_.erase(0, end + 1);
  }
  if (rest_.size() > kMostRecordLineBytes) on_lost("a line is too long");
}

Result<void> FleetOrders::take_line(std::string_view line) {
  const Result<wire::Json> json = wire::Json::parse(line);
  if (!json) return Failure(json.error());
  wire::JsonFields fields(*json, "");
  fields.allow_unknown();
  const std::string event = fields.text("event", 1, wire::kMostAcmeTextBytes);
  if (event == "certificate") {
    const std::uint64_t revision = fields.number("revision");
    const wire::Json* const object = fields.object("certificate");
    if (object == nullptr) return fields.finish();
    Result<acme::Record> record = wire::parse_managed_certificate(*object, true);
    if (!record) return Failure(record.error());
    if (roll_ != nullptr && !record->order.challenge.empty()) roll_->tell_soon();
    logged_.insert(record->name);
    take_record(*std::move(record));
    holding_.revision = revision;
    tries_ = 0;
  } else if (event == "fleet") {
    if (auto taken = take_secrets(*json); !taken) return taken;
    const std::uint64_t era = fields.number("era");
    const bool is_other_log = std::exchange(holding_.era, era) != era;
    if (is_other_log) {
      holding_.revision = 0;
      logged_.clear();
      sweep_.arm(link_.report_interval_ms);
    }
    const std::string thumbprint = acme::text_in(*json, "thumbprint");
    const bool is_other_account = std::exchange(holding_.thumbprint, thumbprint) != thumbprint;
    // Only a stream that lasts ends the pauses between attempts.
    const bool was_up = std::exchange(is_up_, true);
    if (was_up) tries_ = 0;
    if (is_other_log || !was_up) use(settings_, prefers_tls_);
    if (is_other_account) tell_.arm(0);
    if (roll_ != nullptr && (is_other_account || !was_up)) roll_->tell_soon();
  }
  return fields.finish();
}

Result<void> FleetOrders::take_secrets(const wire::Json& json) {
  wire::JsonFields fields(json, "");
  fields.allow_unknown();
  const std::string thumbprint = fields.text("thumbprint", 0, wire::kMostAcmeTextBytes);
  const std::string tickets = fields.text("ticket_secret", 32, wire::kMostAcmeTextBytes);
  if (auto finished = fields.finish(); !finished) return finished;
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
  parts_.held.use_thumbprint(thumbprint);
  parts_.held.store().set_ticket_secret(tickets);
  are_secrets_stored_ = false;
  store_.arm(0);
  return {};
}

void FleetOrders::take_record(acme::Record record) {
  // A log that was restored from a backup may have no certificate, or an expired one, where this edge has
  // one.
  const std::shared_ptr<const acme::Record> held = parts_.held.find(record.name);
  if (held != nullptr && record.not_after_ms < std::min(parts_.loop.wall_ms(), held->not_after_ms)) {
    record.chain = held->chain;
    record.key = held->key;
    record.authority = held->authority;
    record.not_before_ms = held->not_before_ms;
    record.not_after_ms = held->not_after_ms;
  }
  const std::string name = record.name;
  if (!parts_.held.put(std::move(record))) return;
  unstored_.insert(name);
  if (!store_.armed()) store_.arm(0);
}

void FleetOrders::on_lost(const std::string& why) {
  stream_.reset();
  is_up_ = false;
  // The edge's own certificate may have been renewed.
  servers_->begin_anew();
  if (++tries_ > servers_->size() && settings_ != nullptr && std::exchange(said_, why) != why)
    parts_.say("cannot get certificates from any control node, so the edge keeps using its current ones: " +
               why);
  ++server_;
  follow_.arm(pause_before(tries_, servers_->size(), link_.retry_ms, parts_.loop.random().u64()));
}

// --- wishes

std::unique_ptr<Operation> FleetOrders::wish(const std::vector<std::string>& hosts, bool is_on_demand,
                                             Told told) {
  http::ClientRequest request;
  request.method = "POST";
  request.target = NodeRoll::kRoute;
  request.fields = servers_->fields();
  http::append_field(request.fields, "Content-Type", "application/json");
  request.timeout_ms = link_.timeout_ms;
  wire::JsonWriter writer(request.body);
  writer.begin_object().key("on_demand").flag(is_on_demand).key("prefers_tls").flag(prefers_tls_);
  writer.key("hosts").begin_array();
  for (const std::string& host : hosts) writer.string(host);
  writer.end_array().end_object();
  return servers_->at(server_).send(
      std::move(request), [told = std::move(told)](const Result<http::ClientResponse>& answer) {
        const auto json = wire::Json::parse(answer && answer->status == 200 ? answer->body : "{}");
        acme::Names taken;
        if (const wire::Json* const list = json ? json->find("taken") : nullptr) {
          for (const wire::Json& host : list->items()) taken.insert(host.text());
        }
        told(taken);
      });
}

// A node takes a host when the version that names it is in force on all edges.
void FleetOrders::tell_wishes() {
  if (!may_wish() || telling_ != nullptr || untold_.empty()) return;
  std::vector<std::string> hosts;
  for (auto each = untold_.begin(); each != untold_.end() && hosts.size() < kMostWishedHosts; ++each)
    hosts.push_back(*each);
  telling_ = wish(hosts, false, [this](const acme::Names& taken) {
    std::size_t done = 0;
    for (const std::string& host : taken) done += untold_.erase(host);
    tell_.arm(done == 0 ? link_.report_interval_ms : 0);
    telling_.reset();
  });
}

void FleetOrders::demand(const std::string& host, std::function<void()> refused) {
  if (demands_.contains(host)) return;
  if (!may_wish() || demands_.size() == kMostFleetDemands) return refused();
  demands_[host] = wish({host}, true, [this, host, refused = std::move(refused)](const acme::Names& taken) {
    if (taken.empty()) refused();
    demands_.erase(host);
  });
}

// --- the folder

void FleetOrders::store() {
  if (!parts_.folder.try_to_own()) return store_.arm(kLockPauseMs);
  Result<void> written;
  if (!are_secrets_stored_) written = parts_.folder.write_file(kSecretsFile, secrets_);
  are_secrets_stored_ = written.has_value();
  for (std::size_t i = 0; written && i < kStoredAtOnce && !unstored_.empty(); ++i) {
    if (const auto record = parts_.held.find(*unstored_.begin())) written = parts_.folder.write(*record);
    if (written) unstored_.erase(unstored_.begin());
  }
  if (!written && std::exchange(said_, written.error().context) != written.error().context)
    parts_.say("certificates are in use, but cannot be saved for the next start: " + said_);
  if (!written || !unstored_.empty()) store_.arm(written ? 0 : kStoreAgainMs);
}

// By the same rule as the leader, which therefore tells of no removal.
void FleetOrders::sweep() {
  sweep_.arm(kSweepMs);
  if (settings_ == nullptr) return;
  parts_.folder.try_to_own();
  const std::int64_t now_ms = parts_.loop.wall_ms();
  // The clock was ahead, so the log may have what this edge has dropped.
  if (now_ms < dropped_ms_) {
    dropped_ms_ = 0;
    holding_.revision = 0;
    follow();
  }
  const HeldCertificates::Records all = parts_.held.all();
  for (const auto& [name, record] : all) {
    if (!grace_.may_drop(*record, *settings_, now_ms, parts_.loop.now_ms())) continue;
    parts_.folder.remove(name);
    parts_.held.remove(name);
    logged_.erase(name);
    dropped_ms_ = now_ms;
  }
  if (may_wish()) ask_for_forgotten(all);
}

// A log that was restored or lost lacks customers' hosts, and nobody would renew their certificates. They
// take turns, so that those which the app refuses do not keep the others waiting.
void FleetOrders::ask_for_forgotten(const HeldCertificates::Records& all) {
  if (!settings_->on_demand) return;
  const std::int64_t now_ms = parts_.loop.wall_ms();
  std::size_t asked = 0;
  for (auto each = all.upper_bound(std::exchange(asked_last_, "")); each != all.end(); ++each) {
    const auto& [name, record] = *each;
    if (logged_.contains(name) || settings_->names.contains(name) || record->chain.empty() ||
        record->renew_ms > now_ms || !acme::is_wanted(*record, *settings_))
      continue;
    forgotten_gate_.ask(name, *settings_->on_demand);
    if (++asked < kForgottenAtOnce) continue;
    asked_last_ = name;
    return;
  }
}

}  // namespace meridian::edge
