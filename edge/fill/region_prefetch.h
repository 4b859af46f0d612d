#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "edge/fill/early_fetch.h"
#include "edge/fill/loop_context.h"
#include "edge/peers/peer_hot_list.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

// The place that drains: another region, or one edge of this region.
struct DrainTarget {
  std::string region = {};
  std::string edge = {};  // empty: the whole region
  auto operator<=>(const DrainTarget&) const = default;
};

// Fetches the responses that clients of a draining region or edge request most, before these clients come
// here (docs/steering.md): asks each edge there for its list, and then that edge for those responses on it
// which this edge owns in its own region and lacks. The lists are processed side by side, the most requested
// first. Never asks an origin. Bounded by `peers.prefetch` and `peers.prefetch_rate`. Destroying it ends
// that. On one loop.
class RegionPrefetch {
 public:
  // Prints a message for operators.
  using Say = std::function<void(const std::string&)>;
  RegionPrefetch(LoopContext& context, DrainTarget from, Say say);
  ~RegionPrefetch();
  RegionPrefetch(const RegionPrefetch&) = delete;
  RegionPrefetch& operator=(const RegionPrefetch&) = delete;

 private:
  using Outcome = PeerPrefetch::Outcome;
  struct ActivePrefetch {
    std::unique_ptr<PeerPrefetch> fetch;
    std::optional<Outcome> outcome = {};  // set when it is over
  };

  void request_hot_lists();
  std::vector<std::uint16_t> draining_edges(const PeerTable& table) const;
  void on_hot_list_received();
  void start_more_fetches();
  void reap_finished_fetches();
  // False: there is no line left, or none may be taken now.
  bool process_next_entry();
  void fetch(const std::string& edge, std::string_view line);
  void record_outcome(Outcome outcome);
  void finish();

  LoopContext& context_;
  const DrainTarget from_;
  const Say say_;
  std::vector<std::unique_ptr<PeerHotListFetch>> lists_;
  std::size_t awaited_ = 0;       // of the lists
  std::size_t next_ = 0;          // the list whose line is next
  std::uint64_t left_bytes_ = 0;  // that may still be fetched
  std::int64_t next_us_ = 0;      // when the rate allows the next fetch
  std::vector<std::unique_ptr<ActivePrefetch>> running_;
  std::array<std::uint64_t, PeerPrefetch::kOutcomes> counts_{};
  std::uint64_t fetched_bytes_ = 0;
  Timer begin_timer_;
  Timer timer_;
};

}  // namespace meridian::edge
