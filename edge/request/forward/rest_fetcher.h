#pragma once

#include <optional>
#include <string>

#include "edge/body/rest_finder.h"
#include "edge/request/cache/cache_lookup.h"
#include "edge/request/client/caller.h"
#include "edge/request/forward/fill_finder.h"
#include "edge/request/request_facts.h"

namespace meridian::edge {

// Repeats a request's lookup and fetch to get the rest of a body that has lost its source.
class RestFetcher final : public RestSupplier {
 public:
  RestFetcher(const RequestFacts& facts, const Caller& caller, CacheLookup& lookup, FillFinder& finder,
              FillSubscription& fill)
      : facts_(facts), caller_(caller), lookup_(lookup), finder_(finder), fill_(fill) {}

  const config::EdgeConfig& config() const override { return facts_.edge_config(); }
  std::string entry_key() const override { return facts_.key.entry(); }
  void restart_lookup() override { lookup_.allow_cold_lookups(); }
  std::optional<Ref<const Object>> find_stored() override;
  bool may_share() const override;
  void subscribe(const Fetch& fetch) override;

 private:
  const RequestFacts& facts_;
  const Caller& caller_;
  CacheLookup& lookup_;
  FillFinder& finder_;
  FillSubscription& fill_;
};

}  // namespace meridian::edge
