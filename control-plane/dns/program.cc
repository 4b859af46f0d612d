#include "control-plane/dns/program.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <iterator>
#include <set>
#include <thread>
#include <utility>

#include "config/geo_sources.h"
#include "control-plane/dns/admin_page.h"
#include "control-plane/dns/kept_state.h"
#include "lib/base/aead.h"
#include "lib/base/private_file.h"
#include "lib/base/systemd.h"
#include "lib/base/version.h"
#include "lib/net/heartbeat.h"

namespace meridian::name_server {
namespace {

// How often a port that the kernel chose for TCP may be taken by UDP.
constexpr int kPortTries = 16;

void say(const std::string& text) { std::fprintf(stderr, "meridian-dns: %s\n", text.c_str()); }

std::string serial_folder(const config::DnsConfig& config) {
  if (config.control) return config.control->data_folder;
  return config.observe ? config.observe->data_folder : "";
}

dns::ServerCookies own_cookies() {
  dns::SipKey secret;
  fill_random(secret.data(), secret.size());
  return dns::ServerCookies({secret});
}

}  // namespace

Result<std::unique_ptr<Program>> Program::create(const config::DnsConfig& config) {
  std::unique_ptr<Program> program(new Program(config));
  Result<std::unique_ptr<EventLoop>> loop = EventLoop::create();
  Result<std::unique_ptr<EventLoop>> tcp_loop = EventLoop::create();
  if (!loop || !tcp_loop) return Failure(loop ? tcp_loop.error() : loop.error());
  program->loop_ = *std::move(loop);
  program->tcp_loop_ = *std::move(tcp_loop);
  if (Result<void> opened = program->open_zone(); !opened) return Failure(opened.error());
  if (Result<void> opened = program->open_listeners(); !opened) return Failure(opened.error());
  return program;
}

Program::Program(const config::DnsConfig& config)
    : config_(config),
      registry_(stats::Registry::create(stats::Program::kDns, build_version())),
      limit_(config.rate_limit),
      serial_(serial_folder(config)) {}

Program::~Program() = default;

Result<void> Program::open_zone() {
  if (Result<void> read = read_cookies(); !read) return read;
  publish();  // Queries with a cookie need the secret before there is a zone.
  zones_ = std::make_unique<ZoneKeeper>(*loop_, [this](std::shared_ptr<const Zone> zone) {
    ++zones_taken_;
    zone_ = std::move(zone);
    publish();
  });
  places_ = std::make_unique<geo::Keeper>(
      *loop_,
      [this](std::shared_ptr<const geo::Locator> locator) {
        zones_->use(std::move(locator));
        geo_status_->update(document_.get());
      },
      say);
  geo_status_ = std::make_unique<GeoStatus>(*places_, config_.geo, say);
  if (Result<void> opened = open_votes(); !opened) return opened;
  if (config_.control) return follow_control();
  Result<config::ZoneDocument> document = config::load_zone_document(config_.fleet_file);
  if (!document) return Failure(document.error());
  places_->begin(config::geo_sources(config_.geo, document->fleet.places));
  if (votes_ != nullptr) zones_->use(votes_->verdicts());
  use(*std::move(document));
  if (votes_ != nullptr) votes_->await_first_count();
  zones_->begin();
  return {};
}

Result<void> Program::open_votes() {
  if (!config_.observe && !(config_.control && config_.control->observes)) return {};
  auto votes = RegionVotes::create(
      config_, {.loop = *loop_,
                .hears_leader = [this] { return stream_ != nullptr && stream_->hears_leader(); },
                .changed = [this](std::vector<wire::Verdict> in_force) { zones_->use(std::move(in_force)); },
                .say = say});
  if (!votes) return Failure(votes.error());
  votes_ = *std::move(votes);
  return {};
}

Result<void> Program::follow_control() {
  Result<Kept> kept = read_kept(config_.control->data_folder);
  if (!kept) return Failure(kept.error());
  places_->begin(config::geo_sources(config_.geo, {}));
  use_verdicts(std::move(kept->verdicts));
  if (votes_ != nullptr) votes_->use_edges(std::move(kept->edges));
  zones_->drain(std::move(kept->draining));
  follow_map(kept->map);
  if (!kept->document.empty()) take(kept->document, "the saved document");
  auto stream =
      FleetStream::create(*loop_, *config_.control,
                          {.document = [this](const wire::FleetDocument& document) { take(document); },
                           .verdicts = [this](const std::vector<wire::Verdict>& verdicts) { take(verdicts); },
                           .draining = [this](const std::vector<std::string>& regions) { drain(regions); },
                           .map = [this](const std::shared_ptr<const std::string>& text) { take_map(text); },
                           .edges = [this](const std::vector<probe::ObservedEdge>& edges) { take(edges); }},
                          say);
  if (!stream) return Failure(stream.error());
  stream_ = *std::move(stream);
  if (votes_ != nullptr) votes_->await_first_count();
  zones_->begin();
  return {};
}

bool Program::take(std::string_view text, const std::string& name) {
  Result<config::ZoneDocument> document = config::load_zone_text(text, name);
  if (!document) {
    refuse(document.error());
    return false;
  }
  use(*std::move(document));
  return true;
}

void Program::take(const wire::FleetDocument& document) {
  if (!take(*document.text, "version " + std::to_string(document.version))) return;
  if (const Result<void> kept = keep_document(config_.control->data_folder, *document.text); !kept)
    say("cannot save the document for the next start: " + kept.error().context);
}

void Program::take(const std::vector<wire::Verdict>& verdicts) {
  use_verdicts(verdicts);
  if (const Result<void> kept = keep_verdicts(config_.control->data_folder, verdicts); !kept)
    say("cannot save the health of regions for the next start: " + kept.error().context);
}

void Program::take(const std::vector<probe::ObservedEdge>& edges) {
  if (votes_ == nullptr) return;
  votes_->use_edges(edges);
  if (const Result<void> kept = keep_edges(config_.control->data_folder, edges); !kept)
    say("cannot save the probe addresses of regions for the next start: " + kept.error().context);
}

void Program::use_verdicts(std::vector<wire::Verdict> verdicts) {
  if (votes_ == nullptr) return zones_->use(std::move(verdicts));
  votes_->use_leaders(std::move(verdicts));
}

void Program::drain(const std::vector<std::string>& regions) {
  zones_->drain(regions);
  if (const Result<void> kept = keep_draining(config_.control->data_folder, regions); !kept)
    say("cannot save the list of drained regions for the next start: " + kept.error().context);
}

void Program::take_map(const std::shared_ptr<const std::string>& text) {
  const std::string_view map = text == nullptr ? std::string_view() : *text;
  if (!follow_map(map)) return;
  if (const Result<void> kept = keep_map(config_.control->data_folder, map); !kept)
    say("cannot save the map for the next start: " + kept.error().context);
}

bool Program::follow_map(std::string_view text) {
  std::shared_ptr<const steering::Map> leaders;
  if (!text.empty()) {
    Result<steering::Map> map = steering::parse_map(text);
    if (!map) {
      say("cannot read the control plane's map, so the last one stays in use; update this node: " +
          map.error().context);
      return false;
    }
    leaders = std::make_shared<const steering::Map>(*std::move(map));
  }
  zones_->follow(std::move(leaders));
  return true;
}

void Program::use(config::ZoneDocument document) {
  // New sources are indexed from the start, which takes seconds with a city database.
  const geo::Keeper::Sources sources = config::geo_sources(config_.geo, document.fleet.places);
  if (document_ && config::geo_sources(config_.geo, document_->fleet.places).by_hand == sources.by_hand)
    places_->check_files();
  else
    places_->use(sources);
  if (votes_ != nullptr) votes_->use(document.fleet);
  for (const std::string& warning : document.warnings) say(warning);
  document.serial = next_serial(document.checksum);
  document_ = std::make_shared<const config::ZoneDocument>(std::move(document));
  zones_->use(document_);
  geo_status_->update(document_.get());
}

std::uint32_t Program::next_serial(std::uint32_t checksum) {
  std::int64_t changed_ms = loop_->wall_ms();
  if (stream_ != nullptr) changed_ms = stream_->entry_time_ms().value_or(changed_ms);
  if (!config_.control) {
    // At most one tick, at the start or right after another reload. Other threads answer the queries.
    const std::int64_t delay_ms = serial_.delay_ms(changed_ms);
    std::this_thread::sleep_for(std::chrono::milliseconds(delay_ms));
    changed_ms += delay_ms;
  }
  const std::uint32_t serial = serial_.advance(checksum, changed_ms);
  if (const Result<void> saved = serial_.save(); !saved)
    say("cannot save the SOA serial for the next start: " + saved.error().context);
  return serial;
}

void Program::refuse(const Error& error) {
  ++zones_refused_;
  say("cannot use the document, so the old zone stays in use:\n" + error.context);
}

Result<void> Program::read_cookies() {
  if (config_.cookie_secret_file.empty()) {
    if (cookies_ == nullptr) cookies_ = std::make_shared<dns::ServerCookies>(own_cookies());
    return {};
  }
  const Result<std::optional<std::string>> text = read_private_file(config_.cookie_secret_file);
  if (!text) return Failure(text.error());
  Result<dns::ServerCookies> cookies = dns::ServerCookies::parse(text->value_or(""));
  if (!cookies)
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                config_.cookie_secret_file + ": " + cookies.error().context);
  cookies_ = std::make_shared<dns::ServerCookies>(*std::move(cookies));
  return {};
}

void Program::publish() { published_.publish({zone_, cookies_}); }

std::string Program::why_unready() {
  return zone_ == nullptr ? "there is no zone yet" : geo_status_->why_unready(zones_->is_idle());
}

Result<void> Program::open_listeners() {
  for (const config::DnsListenConfig& listen : config_.listen) {
    if (Result<void> opened = open_address(listen.address); !opened) return opened;
  }
  stats::Sheet& sheet = registry_->add_sheet();
  tcp_ = std::make_unique<TcpServer>(*tcp_loop_, sockets_,
                                     Responder(published_, limit_, sheet, Responder::Transport::kTcp), sheet,
                                     TcpServer::Limits{config_.tcp_connections, config_.tcp_idle_ms});
  source_ = registry_->add_source([this](stats::Scrape& scrape) { report(scrape); });
  if (!config_.admin.valid()) return {};
  Result<ListenSocket> socket = ListenSocket::open(config_.admin);
  if (!socket) return Failure(socket.error());
  admin_ = std::make_unique<http::PageServer>(
      *loop_, *std::move(socket), *registry_,
      [this](const http::RequestHead& head) { return admin_page(head, why_unready()); });
  return {};
}

// The socket for TCP fails if another program has the address, which those for UDP would share with it.
Result<void> Program::open_address(const SocketAddress& address) {
  Error last;
  for (int tries = address.port() == 0 ? kPortTries : 1; tries > 0; --tries) {
    Result<ListenSocket> socket = ListenSocket::open(address);
    if (!socket) return Failure(socket.error());
    const SocketAddress chosen = socket->address();
    std::vector<std::unique_ptr<UdpWorker>> workers;
    while (workers.size() < config_.workers) {
      auto worker = UdpWorker::open(chosen, {published_, limit_, registry_->add_sheet()});
      if (!worker) {
        last = worker.error();
        break;
      }
      workers.push_back(*std::move(worker));
    }
    if (workers.size() < config_.workers) continue;
    addresses_.push_back(chosen);
    sockets_.push_back(*std::move(socket));
    std::move(workers.begin(), workers.end(), std::back_inserter(workers_));
    return {};
  }
  return Failure(last);
}

void Program::run() {
  for (const auto& worker : workers_) worker->start();
  std::thread by_tcp([this] { tcp_loop_->run(); });
  const Heartbeat heartbeat(*loop_, {tcp_loop_.get()}, watchdog_interval_ms(), [this] {
    return std::all_of(workers_.begin(), workers_.end(), [](auto& worker) { return worker->has_turned(); });
  });
  loop_->run();
  tcp_loop_->stop();
  by_tcp.join();
  workers_.clear();
}

void Program::reload() {
  if (const Result<void> read = read_cookies(); !read)
    say("cannot reload the secret for cookies, so the old one stays in use: " + read.error().context);
  publish();
  if (config_.control) return;
  if (Result<config::ZoneDocument> document = config::load_zone_document(config_.fleet_file))
    use(*std::move(document));
  else
    refuse(document.error());
}

void Program::report(stats::Scrape& scrape) const {
  using stats::Sourced;
  std::uint64_t dropped = 0;
  for (const auto& worker : workers_) dropped += worker->dropped();
  scrape.set(Sourced::kDnsDropped, static_cast<double>(dropped));
  scrape.set(Sourced::kDnsZones, static_cast<double>(zones_taken_), {"taken"});
  scrape.set(Sourced::kDnsZones, static_cast<double>(zones_refused_), {"refused"});
  if (stream_ != nullptr) scrape.set(Sourced::kDnsControlUp, stream_->is_up() ? 1 : 0);
  if (votes_ != nullptr) votes_->report(scrape);
  geo_status_->report(scrape);
  if (zone_ == nullptr) return;
  scrape.set(Sourced::kDnsSerial, document_->checksum);
  scrape.set(Sourced::kDnsSoaSerial, zone_->serial());
  std::size_t networks = 0, bytes = 0;
  std::set<const void*> counted;
  for (const SteeredAddresses& steered : zone_->steered()) {
    const ClientAreas* const areas = steered.v4.clients->areas();
    if (areas != nullptr && counted.insert(areas).second) bytes += areas->bytes();
    const ClientTable* const merged = steered.v4.clients->merged();
    if (merged == nullptr || !counted.insert(merged).second) continue;
    networks += merged->networks();
    bytes += merged->bytes();
  }
  scrape.set(Sourced::kDnsNetworks, static_cast<double>(networks));
  scrape.set(Sourced::kDnsTableBytes, static_cast<double>(bytes));
}

}  // namespace meridian::name_server
