#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "edge/peers/peer_view.h"
#include "edge/sites/site_table.h"
#include "lib/http/hop_by_hop.h"
#include "lib/http/server.h"
#include "lib/http/storability.h"
#include "lib/http/target_uri.h"
#include "lib/http/vary.h"
#include "lib/net/connect.h"
#include "lib/net/event_loop.h"
#include "origin/upstream/upstream.h"

namespace meridian::edge {

// A site, perhaps with rules applied, as one worker uses it.
struct WorkerSite {
  std::shared_ptr<const Site> site;
  std::shared_ptr<upstream::UpstreamGroup> group;  // this worker's connections to the site's origins
  http::UriPolicy uri_policy;
  http::StorePolicy store_policy;
  http::VaryPolicy vary_policy;
  http::FieldNames hidden_fields;      // the fields of origins' responses that clients do not get
  const RegionRing* shield = nullptr;  // nullptr: none, or this region is it
  SiteCounters* counters = nullptr;    // where this worker counts its requests; never nullptr
};

// The sites as one worker uses them. A request holds the view that it began with, so that a reload does not
// change its rules under way.
struct SiteView {
  std::shared_ptr<const SiteTable> table;
  // The sites of the table, then their variants with rules applied. The elements never move.
  std::vector<std::unique_ptr<const WorkerSite>> sites;
  // By site: the indices in `sites` of its variants, by the rules that applied.
  struct RuleVariantIndex {
    std::vector<std::uint32_t> by_single_rule;  // by the only rule; 0: not made yet
    std::unordered_map<std::string, std::size_t> by_rule_combination;
  };
  std::vector<RuleVariantIndex> rule_variants;
  std::unordered_map<const upstream::SharedGroup*, std::shared_ptr<upstream::UpstreamGroup>> groups;
  http::ServerLimits limits;
  std::shared_ptr<WorkerPeers> peers;  // nullptr: there are no other edges
};

// The view that one loop uses now. On that loop only.
class CurrentSites {
 public:
  CurrentSites(EventLoop& loop, Resolver& resolver) : loop_(loop), resolver_(resolver) {}
  CurrentSites(const CurrentSites&) = delete;
  CurrentSites& operator=(const CurrentSites&) = delete;

  // Makes a view of `table` and swaps it in. Connections to origins that have not changed are kept.
  void set_site_table(std::shared_ptr<const SiteTable> table);
  const std::shared_ptr<SiteView>& view() const { return view_; }
  // The index in `view` of the site that serves this authority; SiteTable::kNone when none does.
  std::size_t find(std::string_view authority, const SiteView& view);
  // The same as find_outcome() where one rule applies and has done so before; else 0.
  static std::size_t cached_effective_site(const SiteView& view, std::size_t site,
                                           const RuleSet::Match& match) {
    const std::vector<std::uint32_t>& known = view.rule_variants[site].by_single_rule;
    return known.empty() || match.is_selective || match.rules.size() != 1 ? 0 : known[match.rules[0]];
  }
  // The index in `view` of this site as the rules that apply make it.
  [[nodiscard]] Result<std::size_t> find_effective_site(SiteView& view, std::size_t site,
                                                        const RuleSet::Match& match);

 private:
  // Beyond this many, requests that begin later get a new view.
  static constexpr std::size_t kMaxRuleVariants = 20'000;

  std::unique_ptr<const WorkerSite> make_worker_site(std::shared_ptr<const Site> site, SiteView& view) const;

  EventLoop& loop_;
  Resolver& resolver_;
  std::shared_ptr<SiteView> view_;
  // The last authority that was looked up in view_: most requests name the same one as the previous request.
  std::string last_authority_;
  std::string last_host_;
  std::size_t last_site_ = SiteTable::kNone;
};

}  // namespace meridian::edge
