#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "edge/purge/purge_index.h"
#include "edge/tiers/ram_tier.h"
#include "lib/net/event_loop.h"
#include "lib/wire/hot_object.h"

namespace meridian::edge {

// How another edge requests this stored response. Returns nullopt if other edges cannot use the object as it
// is (a slice, a part, a marker), or it is for one person, or depends on more than a request shows.
std::optional<wire::HotObject> to_hot_object(const Object& object);

// Lists the responses in memory that clients request most, for edges of other regions, which get the clients
// of this one (docs/steering.md). Hits leave only a small count at each object. Where more objects have the
// highest count than the list takes, the counts are lowered once, and those come first that clients request
// again within half a second. On the main thread's loop.
class HotObjectLister {
 public:
  static constexpr std::size_t kMaxObjects = 10'000;
  // Returns the numbers of the sites (ObjectMeta::site) of which other regions may not learn; called once for
  // each list.
  using SecretSites = std::function<std::set<std::uint32_t>()>;
  HotObjectLister(EventLoop& loop, RamTier& ram, PurgeIndex& purges, SecretSites secret_sites);
  ~HotObjectLister();
  HotObjectLister(const HotObjectLister&) = delete;
  HotObjectLister& operator=(const HotObjectLister&) = delete;

  // Any thread. `done` gets the text of an answer (see wire::HotObject), on `loop`, which outlives this. All
  // callers within some seconds get the same text.
  using Text = std::shared_ptr<const std::string>;
  using Done = std::function<void(const Text&)>;
  void request_list(EventLoop& loop, Done done);

 private:
  struct Requester {
    EventLoop& loop;
    Done done;
  };
  enum class Phase : std::uint8_t { kIdle, kLower, kWatch, kCollect };

  void handle_request(Requester requester);
  void on_timer();
  void collect();
  void add_if_eligible(const Object& object);
  void finish();

  EventLoop& loop_;
  RamTier& ram_;
  PurgeIndex& purges_;
  const SecretSites find_secret_sites_;
  std::set<std::uint32_t> secret_sites_;
  Phase phase_ = Phase::kIdle;
  RamTier::ScanCursor scan_cursor_;
  int frequency_ = 0;  // of the objects that are collected now
  std::vector<Ref<const Object>> batch_;
  std::size_t count_ = 0;  // objects in the text
  std::string text_;
  std::vector<Requester> requesters_;
  Text last_;
  std::int64_t last_ms_ = 0;
  const std::shared_ptr<HotObjectLister*> self_ = std::make_shared<HotObjectLister*>(this);
  Timer timer_;
};

}  // namespace meridian::edge
