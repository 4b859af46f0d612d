#pragma once

#include <functional>
#include <string>
#include <vector>

#include "config/yaml_tree.h"
#include "deploy/lab/fleet_origins.h"

namespace meridian::lab {

// Rewrites the keys of a site that name something outside of the lab: origins, files and key servers. Adds a
// note to the layout for each key that it drops.
class SiteConfigAdapter {
 public:
  // The arguments must outlive the object. `origins` are in the order of the layout's origins.
  SiteConfigAdapter(LabLayout& layout, const std::vector<OriginPlacement>& origins,
                    const std::function<bool(const std::string&)>& exists)
      : layout_(layout), origins_(origins), exists_(exists) {}

  // `site` must have these keys of `site_defaults` merged in.
  void adapt_site(config::YamlTree& site, const std::string& name, bool is_first);

 private:
  // These take a site or one of its rules.
  void adapt_keys(config::YamlTree& keys, const std::string& where, bool has_app);
  void replace_origins(config::YamlTree& keys, const std::string& where);
  void adapt_access_rules(config::YamlTree& keys, const std::string& where);
  // Whether `block`, in its short form or at one of `keys`, names a file that does not exist.
  bool names_missing_file(const config::YamlTree* block, std::initializer_list<std::string_view> keys) const;
  const UserApp* first_app(const config::YamlTree& keys) const;
  void drop_setting(config::YamlTree* block, std::string_view key, const std::string& where,
                    std::string_view why);

  LabLayout& layout_;
  const std::vector<OriginPlacement>& origins_;
  const std::function<bool(const std::string&)>& exists_;
};

}  // namespace meridian::lab
