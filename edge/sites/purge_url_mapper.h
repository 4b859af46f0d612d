#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "edge/purge/purge_index.h"
#include "edge/sites/site_table.h"

namespace meridian::edge {

// Maps the URLs in purge requests to cache keys, using the sites' query normalization rules. Immutable.
class PurgeUrlMapper final : public CacheKeyRules {
 public:
  explicit PurgeUrlMapper(std::shared_ptr<const SiteTable> table) : table_(std::move(table)) {}
  bool try_rewrite_query(std::string_view url, std::string& key) const override;
  std::string canonical_host_url(std::string_view url) const override;

 private:
  const std::shared_ptr<const SiteTable> table_;
};

}  // namespace meridian::edge
