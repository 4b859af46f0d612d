#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "edge/fill/loop_context.h"
#include "edge/fill/region_prefetch.h"
#include "edge/limits/count_inbox.h"
#include "edge/limits/overload_watch.h"
#include "edge/request/open_tunnels.h"
#include "edge/request/request_pool.h"
#include "edge/telemetry/tracer.h"
#include "edge/worker/rejection_logger.h"
#include "edge/worker/reserved_connections.h"
#include "lib/http/server.h"
#include "lib/net/listener.h"
#include "lib/net/proxy_reader.h"
#include "lib/net/sni_context.h"

namespace meridian::edge {

// One thread's part of the edge: its loop, its client connections and the requests on them. Nothing in it is
// shared.
class Worker final : public http::ConnectionHost, private DescriptorKeeper, private RefusalWatcher {
 public:
  // `connections`: open now, in all workers, tunnels included.
  Worker(EventLoop& loop, const Shared& shared, AccessLog& log, std::atomic<std::uint64_t>& connections,
         stats::Sheet& sheet, const config::EdgeConfig& config);
  ~Worker();
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  // On the worker's loop, or before it runs.
  void use_sites(std::shared_ptr<const SiteTable> table) { context_.sites().use(std::move(table)); }
  void use_places(std::shared_ptr<const geo::Locator> locator) { context_.places().use(std::move(locator)); }
  void use_regions(std::shared_ptr<const SteeredRegions> regions) { context_.use(std::move(regions)); }
  // The protocols of a listener. At most one of the two kinds of TLS is set.
  struct Protocols {
    std::shared_ptr<SniContext> sni;
    std::shared_ptr<TlsServerContext> edge_tls;
    bool offers_http2 = false;
    std::vector<Cidr> proxy_protocol;
  };
  void listen(const ListenSocket& socket, Protocols protocols);
  // Call this before the worker runs: sets what tells operators of refused clients.
  void use(TurnedAway& turned_away) { turned_away_ = &turned_away; }
  // Call this before the worker runs: sets the counter of client locations.
  void use(ClientTraffic& traffic);
  // Call this before the worker runs: enables tracing.
  void use(Tracing& tracing);
  // Call this before the worker runs: sets the table of rate limits and the overload gauge.
  void use(limits::RateCounts& rates, limits::OverloadGauge& overload);
  // Prefetches the responses that clients of these draining places will request here.
  void prefetch_from(const std::set<DrainedPlace>& places, const RegionPrefetch::Say& say);
  // Answers these queries of operators about the worker's requests from now on.
  void answer(const live::OpenQuestions& questions) { requests_.answer(questions); }
  std::vector<live::PartialAnswer> take_answers() { return requests_.take_answers(); }
  // A client has come. `is_proxied`: the connection itself ends at a load balancer. `takes_lane`: its
  // descriptor is one of the reserve.
  void accept(std::unique_ptr<Stream> stream, bool is_tls, bool offers_http2 = false, bool is_proxied = false,
              bool takes_lane = false);
  void stop_listening() { listeners_.clear(); }
  // Finishes running requests and closes idle connections; `empty` is called when nothing is left. For
  // `patience_ms` requests on connections that clients have kept are still answered, and the answers say that
  // it closes. Clients of HTTP/2 are told at once.
  void drain(std::int64_t patience_ms, std::function<void()> empty);
  // Cuts the remaining connections.
  void cut();
  // Ends everything at once; with the loop stopped.
  void clear();

  Store& store() { return context_.store(); }
  // The least began_seq() of the running fetches; see RunningFetches.
  std::uint64_t least_running_seq() { return context_.fetches().least_began_seq(); }

 private:
  bool begin_stream(int fd, const SocketAddress& client, const Protocols& protocols, bool is_proxied);
  void read_proxy_header(int fd, const SocketAddress& balancer, std::shared_ptr<const Protocols> protocols);
  void count_limit(std::string_view refusal);
  void turn_away(stats::Limit limit, const std::string& why);
  void replace(http::ServerConnection& old, std::unique_ptr<http::ServerConnection> chosen);
  std::unique_ptr<http::ServerConnection> forget(http::ServerConnection& connection);
  bool takes_counts(http::Exchange& exchange);
  void close_largest();
  std::size_t lane_places() const;
  // RefusalWatcher
  void on_refused(std::string_view reason, const SocketAddress& peer) override;
  // DescriptorKeeper
  int first_kept() const override;
  void make_room() override;
  void on_turned_away() override;
  void drain_connections();
  void check_drained();
  // http::ConnectionHost
  void on_request(http::Exchange& exchange) override;
  std::string_view on_bad_request(const http::BadRequest& bad, const SocketAddress& peer) override;
  void on_silent_timeout(SilentTimeout timeout) override;
  bool is_overloaded() override { return context_.pressure().fewer_streams; }
  void on_connection_closed(http::ServerConnection& connection) override;

  struct Connection {
    std::unique_ptr<http::ServerConnection> server;
    bool is_tls = false;
    std::uint64_t lane_number = 0;  // 0: it is not in the side lane
  };

  EventLoop& loop_;
  stats::Sheet& sheet_;
  std::atomic<std::uint64_t>& open_connections_;
  std::unique_ptr<Tracer> tracer_;  // nullptr: no request is traced
  LoopContext context_;
  OpenTunnels tunnels_;
  RequestPool requests_;
  std::unique_ptr<limits::CountInbox> inbox_;
  std::unique_ptr<limits::OverloadWatch> overload_;
  std::vector<std::unique_ptr<Listener>> listeners_;
  SideLane lane_;
  std::unordered_map<http::ServerConnection*, Connection> connections_;
  // Connections whose PROXY header has not come yet. They count among the open ones.
  std::unordered_map<ProxyReader*, std::unique_ptr<ProxyReader>> proxied_;
  const int descriptor_limit_;
  const unsigned workers_;
  std::int64_t look_for_idle_ms_ = 0;  // not before
  std::map<DrainedPlace, std::unique_ptr<RegionPrefetch>> prefetches_;
  TurnedAway* turned_away_ = nullptr;
  ClientTraffic* traffic_ = nullptr;
  std::string bad_request_page_;
  std::function<void()> drained_;
  Timer patience_;
};

}  // namespace meridian::edge
