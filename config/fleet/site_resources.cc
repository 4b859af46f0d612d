#include "config/fleet/site_resources.h"

#include <algorithm>
#include <type_traits>

#include "config/fleet/flattening.h"
#include "config/schema/fleet_tables.h"
#include "config/schema/site_overrides.h"

namespace meridian::config {
namespace {

// Visitor; see config/schema/tables.h. It only reads.
class ResourceUseCollector {
 public:
  template <class Struct>
  static std::vector<ResourceUse> collect(const Struct& from, std::initializer_list<Reach> wanted) {
    ResourceUseCollector collector;
    for (const Reach reach : wanted) collector.wanted_ |= bit_of(reach);
    visit(collector, const_cast<Struct&>(from));
    return std::move(collector.uses_);
  }

  template <class Kind>
  void param(std::string_view key, const typename Kind::Value& value, Kind kind,
             const ValueConstraints& allowed, std::string_view) {
    using Value = typename Kind::Value;
    if ((wanted_ & bit_of(allowed.reach)) == 0 || &value == unused_ || !is_set(key)) return;
    [[maybe_unused]] constexpr bool kIsFile =
        std::is_same_v<Kind, FilePath> || std::is_same_v<Kind, FilePaths>;
    if constexpr (std::is_same_v<Kind, HeaderValues>) {
      for (const HeaderValue& header : value) {
        if (!header.secret.empty())
          add(allowed.reach, std::string(key).append(".").append(header.name), "the secret " + header.secret);
      }
    } else if constexpr (std::is_same_v<Value, std::vector<std::string>> || std::is_same_v<Kind, Hosts>) {
      for (const auto& item : value) add(allowed.reach, key, detail::config_value_to_text(item), kIsFile);
    } else {
      add(allowed.reach, key, detail::config_value_to_text(kind, value), kIsFile);
      if constexpr (std::is_same_v<Kind, Count> || std::is_same_v<Kind, Bytes>) uses_.back().amount = value;
    }
  }
  template <class Struct>
  void block(std::string_view key, Struct& member, std::string_view) {
    enter(key, "", member);
  }
  template <class Struct>
  void optional_block(std::string_view key, std::optional<Struct>& member, std::string_view) {
    if (member) enter(key, "", *member);
  }
  template <class Struct>
  void blocks(std::string_view key, std::vector<Struct>& members, std::size_t, std::size_t,
              std::string_view) {
    for (std::size_t i = 0; i < members.size(); ++i)
      enter(key, std::string("[").append(std::to_string(i)).append("]"), members[i]);
  }
  void settings(const std::shared_ptr<const SiteOverrides>& settings, std::string_view) {
    visit(*this, const_cast<SiteConfig&>(settings->values));
  }

  // The collector skips these parts of a fleet. Callers list each site, and only control nodes use `acme`.
  void blocks(std::string_view, std::vector<SiteConfig>&, std::size_t, std::size_t, std::string_view) {}
  void optional_block(std::string_view, std::optional<SiteDefaultsConfig>&, std::string_view) {}
  void optional_block(std::string_view, std::optional<AcmeConfig>&, std::string_view) {}

 private:
  static unsigned bit_of(Reach reach) { return 1U << static_cast<unsigned>(reach); }

  template <class Struct>
  void enter(std::string_view key, std::string_view index, Struct& member) {
    const std::size_t path_length = path_.size(), key_length = key_.size();
    const RuleConfig* const outer_rule = rule_;
    path_.append(key).append(index) += '.';
    if constexpr (std::is_same_v<Struct, RuleConfig>)
      rule_ = &member;
    else
      key_.append(key) += '.';
    // The edge connects to an issuer only for discovery.
    if constexpr (std::is_same_v<Struct, RequireJwtConfig>) {
      if (!member.keys_file.empty() || !member.keys_url.empty()) unused_ = &member.issuers;
    }
    visit(*this, member);
    rule_ = outer_rule;
    path_.resize(path_length);
    key_.resize(key_length);
  }

  // Returns false for a key that the current rule leaves unchanged.
  bool is_set(std::string_view key) const {
    return rule_ == nullptr || std::ranges::any_of(rule_->settings->keys, [&](std::string_view set) {
             return (set.starts_with(key_) && set.substr(key_.size()) == key) ||
                    (key_.starts_with(set) && key_[set.size()] == '.');
           });
  }

  void add(Reach reach, std::string_view key, std::string value, bool is_file = false) {
    if (value.empty()) return;
    uses_.push_back({reach, std::string(path_).append(key), std::string(key_).append(key), std::move(value),
                     is_file, std::nullopt, rule_});
  }

  unsigned wanted_ = 0;
  std::string path_, key_;
  const RuleConfig* rule_ = nullptr;
  const void* unused_ = nullptr;  // a member that has no effect in its block
  std::vector<ResourceUse> uses_;
};

std::vector<ResourceUse> only_file_uses(std::vector<ResourceUse> uses) {
  // The parser has consumed `include`.
  std::erase_if(uses, [](const ResourceUse& use) { return !use.is_file || use.key == "include"; });
  return uses;
}

}  // namespace

std::vector<ResourceUse> find_resource_uses(const SiteConfig& site, std::initializer_list<Reach> wanted) {
  return ResourceUseCollector::collect(site, wanted);
}

std::vector<ResourceUse> find_file_uses(const SiteConfig& site) {
  return only_file_uses(find_resource_uses(site, {Reach::kFile, Reach::kSecret}));
}

std::vector<ResourceUse> find_file_uses_outside_sites(const FleetConfig& fleet) {
  return only_file_uses(ResourceUseCollector::collect(fleet, {Reach::kFile, Reach::kSecret}));
}

std::string rule_scope(const RuleConfig& rule) {
  std::string text = "\nrule";
  for (const std::string& path : rule.paths) text.append("\n").append(path);
  for (const RuleConditionConfig* const condition : {&rule.when, &rule.unless}) {
    for (const auto& [key, value] : flatten_config(*condition)) text.append("\n").append(value);
    // The flat form of a list is ambiguous if an item has a comma.
    for (const auto* const list :
         {&condition->paths, &condition->headers, &condition->cookies, &condition->query}) {
      for (const std::string& item : *list) text.append(" ").append(std::to_string(item.size()));
    }
  }
  return text;
}

}  // namespace meridian::config
