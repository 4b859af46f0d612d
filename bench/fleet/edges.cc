#include "bench/fleet/edges.h"

#include <cstdio>
#include <cstdlib>

namespace meridian::bench {
namespace {

// Handshakes that run at once: more would only wait for each other.
constexpr std::size_t kMostConnecting = 32;

}  // namespace

void give_up(const std::string& why) {
  std::fprintf(stderr, "bench_fleet: %s\n", why.c_str());
  std::exit(1);
}

http::ServerEndpoint server_of(const Target& target) {
  std::shared_ptr<TlsClientContext> tls;
  if (target.url.starts_with("https://")) {
    TlsClientOptions options;
    options.ca_file = target.ca_file;
    auto made = TlsClientContext::create(options);
    if (!made) give_up(made.error().context);
    tls = *std::move(made);
  }
  auto server = http::parse_server_url(target.url, std::move(tls));
  if (!server) give_up(server.error().context);
  return *std::move(server);
}

http::ClientRequest request_of(const Target& target, std::string method, std::string path) {
  http::ClientRequest request;
  request.method = std::move(method);
  request.target = std::move(path);
  request.timeout_ms = 60'000;
  http::append_field(request.fields, "Authorization", "Bearer " + target.token);
  return request;
}

Edges::Edges(EventLoop& loop, const Target& target, std::size_t count)
    : loop_(loop),
      target_(target),
      server_(server_of(target)),
      resolver_(Resolver::create(loop, {})),
      ledger_(count),
      edges_(count) {}

void Edges::start(Edge& edge) {
  edge.client = std::make_unique<http::HttpClient>(loop_, *resolver_, server_);
  http::HttpClient::StreamHandlers handlers;
  handlers.on_head = [](const http::ResponseHead& head) {
    if (head.status != 200) give_up("an edge was answered " + std::to_string(head.status));
  };
  handlers.on_bytes = [this, &edge](std::string_view bytes) { take(edge, bytes); };
  handlers.on_end = [](const Result<void>& end) {
    give_up("a stream ended: " + (end ? std::string("by the server") : end.error().context));
  };
  edge.operation = edge.client->send_streaming(request_of(target_, "GET", "/v1/stream"), std::move(handlers));
}

void Edges::take(Edge& edge, std::string_view bytes) {
  // A line that comes whole is looked at where it lies.
  while (!bytes.empty()) {
    const std::size_t end = bytes.find('\n');
    if (end == std::string_view::npos) {
      edge.unread.append(bytes);
      return;
    }
    if (edge.unread.empty()) {
      take_line(edge, bytes.substr(0, end));
    } else {
      edge.unread.append(bytes.substr(0, end));
      take_line(edge, edge.unread);
      edge.unread.clear();
    }
    bytes.remove_prefix(end + 1);
  }
}

void Edges::take_line(Edge& edge, std::string_view line) {
  const bool was_connected = edge.position.has_snapshot;
  if (!ledger_.take(line, edge.position))
    give_up("an event is out of sequence: " + std::string(line.substr(0, 300)));
  if (!was_connected) {
    if (snapshot_bytes_ == 0) snapshot_bytes_ = line.size() + 1;
    ++connected_;
    if (started_ < edges_.size()) start(edges_[started_++]);
    if (connected_ == edges_.size()) loop_.stop();
  } else if (is_done_()) {
    loop_.stop();
  }
}

void Edges::connect() {
  while (started_ < std::min(kMostConnecting, edges_.size())) start(edges_[started_++]);
  while (connected_ < edges_.size()) loop_.run();
}

void Edges::until_applied(std::uint64_t seq) {
  is_done_ = [this, seq] { return ledger_.applied_ns(seq) != 0; };
  while (!is_done_()) loop_.run();
}

void Edges::until_events(std::size_t count) {
  is_done_ = [this, count] { return ledger_.applied() >= count; };
  while (!is_done_()) loop_.run();
}

}  // namespace meridian::bench
