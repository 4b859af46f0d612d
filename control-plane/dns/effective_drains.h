#pragma once

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "lib/wire/region_drain.h"

namespace meridian::name_server {

// Decides which drains a name server follows: its own, and while it has no leader those that a leader would
// have told it. They are the newest logged ones that a neighbour knows, and the local ones of at least half
// of the name servers.
class EffectiveDrains {
 public:
  // `differs_from_log` is true if the leader's map, as the server knows it, does not reflect the drains.
  using Callback = std::function<void(const wire::Drains& drains, bool differs_from_log)>;
  explicit EffectiveDrains(Callback changed) : changed_(std::move(changed)) {}

  void set_logged(wire::LoggedDrains logged);
  void set_local(wire::Drains local);
  // Takes the states of the neighbours that are heard; nullopt while there is a leader.
  void set_neighbours(std::optional<std::vector<wire::DrainState>> neighbours);
  // Returns what the neighbours may learn. It holds nothing from them, so no drain outlives its source.
  const wire::DrainState& own() const { return own_; }

 private:
  void update();

  const Callback changed_;
  wire::DrainState own_;
  std::vector<wire::DrainState> neighbours_;
  wire::LoggedDrains newest_;  // from any source, and kept when that falls silent
  std::pair<wire::Drains, bool> published_;
};

}  // namespace meridian::name_server
