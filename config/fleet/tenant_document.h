#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "config/load/site_list_layout.h"
#include "config/schema/fleet_config.h"
#include "lib/net/address_rules.h"

namespace meridian::config {

// Converts between a fleet's document and a tenant's, which has only the key `sites` with the tenant's own
// sites. It does not check permissions (tenant_permission.h). No error quotes another site.
class TenantDocument {
 public:
  // `fleet` is the result of parsing `fleet_text`.
  TenantDocument(std::string fleet_text, const FleetConfig& fleet, std::span<const std::string> own_names);
  TenantDocument(const TenantDocument&) = delete;
  TenantDocument& operator=(const TenantDocument&) = delete;

  // Returns the tenant's document.
  std::string extract() const;
  // Returns the fleet's document with the sites of `text` in place of those with the same names, or nullopt
  // if `text` is not a tenant's document. The rest keeps its text, unless sites define YAML anchors. The
  // result may still be invalid because of a conflict with another site.
  [[nodiscard]] Result<std::optional<std::string>> merge(std::string_view text,
                                                         const OutboundAddressRules* origins = nullptr) const;

 private:
  std::string fleet_text_;
  SiteListLayout layout_;                         // refers to `fleet_text_`
  std::map<std::string, std::size_t> own_sites_;  // the index for each name
};

}  // namespace meridian::config
