#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "config/dns_config.h"
#include "control-plane/dns/client_areas.h"
#include "control-plane/dns/zone.h"
#include "lib/geo/locator.h"
#include "lib/net/blocking_thread.h"
#include "lib/net/event_loop.h"
#include "lib/steering/map.h"
#include "lib/wire/verdict.h"

namespace meridian::name_server {

// Makes the zone anew when the fleet's document, the health of regions or the geo data have changed. Lives on
// one loop.
class ZoneKeeper {
 public:
  // While clients move, and while regions are ill or return, the map changes with time.
  static constexpr std::int64_t kStepMs = 1000;

  // Where zones are made, as that may take a while. kLoop: nothing else happens there meanwhile.
  enum class Place : std::uint8_t { kThread, kLoop };

  using Take = std::function<void(std::shared_ptr<const Zone>)>;
  ZoneKeeper(EventLoop& loop, Take take, Place place = Place::kThread);
  ZoneKeeper(const ZoneKeeper&) = delete;
  ZoneKeeper& operator=(const ZoneKeeper&) = delete;

  void use(std::shared_ptr<const config::ZoneDocument> document);
  void use(std::shared_ptr<const geo::Locator> locator);
  // Regions without a verdict are well.
  void use(std::vector<wire::Verdict> verdicts);
  // The names of all regions that clients are to leave step by step.
  void drain(std::vector<std::string> regions);
  // The map that the control plane's leader has made; nullptr: there is none, and the keeper makes its own.
  void follow(std::shared_ptr<const steering::Map> leaders_map);
  // At the start, when there is a locator: returns when the first zone has been taken, if there is a
  // document.
  void begin();

 private:
  // The inputs of a zone. The previous map is one of them, so that few clients move.
  struct Sources {
    std::shared_ptr<const config::ZoneDocument> document;
    std::shared_ptr<const geo::Locator> locator;
    std::shared_ptr<const ClientAreas> areas;  // of the locator; nullptr: not made yet
    std::vector<wire::Verdict> verdicts;
    std::vector<std::string> draining;
    std::shared_ptr<const steering::Map> leaders_map;
    std::shared_ptr<const steering::Map> map;  // the last one in use
    bool has_changed = true;                   // more than the time and the verdicts
  };
  struct Made {
    Sources sources;
    std::shared_ptr<const Zone> zone;  // nullptr: it would be the same
    bool is_settled = false;           // time changes nothing
  };
  static Made make(Sources sources, std::int64_t now_ms);
  void change();
  void take(Made made);

  EventLoop& loop_;
  const Take take_;
  Sources sources_;
  bool has_begun_ = false;
  bool is_making_ = false;
  bool has_waited_ = false;  // a change, for the zone that is being made
  Timer step_;
  std::unique_ptr<BlockingThread> thread_;  // nullptr: the loop makes zones
};

}  // namespace meridian::name_server
