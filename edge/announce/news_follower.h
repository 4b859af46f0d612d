#pragma once

#include <functional>
#include <map>
#include <string>

#include "edge/announce/wishes.h"
#include "edge/control/control_state.h"
#include "lib/base/mutex.h"
#include "lib/steering/draining_regions.h"
#include "lib/wire/followed_edge.h"

namespace meridian::edge {

// Follows the control plane's events that affect announcements: whether this edge or its region is drained,
// which regions are dead, and where edges are observed. Events come on the thread of the control state.
class NewsFollower final : public ControlSubscriber {
 public:
  // `self` and `region` from the edge's own file; a region that the control plane knows of it takes
  // precedence. `changed` is called on the thread of the events, whenever news() differs.
  NewsFollower(std::string self, std::string region, std::function<void()> changed)
      : self_(std::move(self)), region_(std::move(region)), changed_(std::move(changed)) {}

  // Any thread.
  FleetNews news() const EXCLUDES(mutex_);

  void on_members(std::uint64_t seq, const Members& members, bool is_other_history) override;
  void on_change(const wire::Event& delta) override;

 private:
  void take_edge(const wire::Json& record);
  void take_verdict(const wire::Json& record);
  void look() EXCLUDES(mutex_);

  const std::string self_;
  const std::string region_;
  const std::function<void()> changed_;
  std::map<std::string, wire::FollowedEdge> edges_;
  std::set<std::string> dead_;
  steering::DrainingRegions draining_;
  // Guards the result of news(). Held while it is copied or compared.
  mutable Mutex mutex_;
  FleetNews news_ GUARDED_BY(mutex_);
};

}  // namespace meridian::edge
