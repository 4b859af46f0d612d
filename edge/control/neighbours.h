#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "edge/control/control_state.h"
#include "lib/http/client.h"
#include "lib/net/event_loop.h"
#include "lib/wire/event_lines.h"

namespace meridian::edge {

// Another edge of this region.
struct Neighbour {
  std::string certificate_name;  // the name that its certificate must have; "" without TLS between edges
  SocketAddress address;
};

// While this edge has no event stream, it requests recent events from the other edges of its region
// (anti-entropy by position). The neighbours send the events as the stream would have sent them, in order and
// with their chain. So the same rules apply to them, and the stream later continues after them. On its loop.
class NeighbourEventFetcher {
 public:
  // The path of such a request. The edge's position follows as the query.
  static constexpr std::string_view kPath = "/.meridian/events";
  // Largest size of one answer. An edge that needs more events asks again.
  static constexpr std::size_t kMaxAnswerBytes = 1024 * 1024;
  struct Counts {
    std::uint64_t asked = 0;
    std::uint64_t answered = 0;  // with events, or with none
    std::uint64_t events = 0;    // taken
  };
  struct Options {
    std::int64_t interval_ms = 3000;
    std::int64_t timeout_ms = 2000;
  };
  NeighbourEventFetcher(EventLoop& loop, Resolver& resolver, ControlState& state, const Options& options,
                        std::function<bool()> has_stream, std::function<void()> on_events_applied);
  ~NeighbourEventFetcher();
  NeighbourEventFetcher(const NeighbourEventFetcher&) = delete;
  NeighbourEventFetcher& operator=(const NeighbourEventFetcher&) = delete;

  // `self`: this edge's own address, from which it connects. `hop`: the header that identifies edges to each
  // other. `tls`: for the connections between edges; nullptr: plain.
  void set_neighbours(std::vector<Neighbour> neighbours, const SocketAddress& self, std::string peer_header,
                      std::shared_ptr<TlsClientContext> tls);
  const Counts& counts() const { return counts_; }

 private:
  void query_next_neighbour();
  void on_response(const Result<http::ClientResponse>& answer);

  EventLoop& loop_;
  Resolver& resolver_;
  ControlState& state_;
  const Options options_;
  const std::function<bool()> has_stream_;
  const std::function<void()> on_events_applied_;
  std::vector<std::unique_ptr<http::Client>> clients_;
  std::string peer_header_;
  std::size_t next_ = 0;
  std::size_t in_round_ = 0;  // neighbours that were asked since the timer fired
  std::unique_ptr<Operation> running_;
  Counts counts_;
  Timer timer_;
};

}  // namespace meridian::edge
