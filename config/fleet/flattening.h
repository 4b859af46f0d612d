#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "config/schema/site_overrides.h"
#include "config/schema/tables.h"
#include "config/schema/values.h"
#include "lib/base/work_budget.h"

// A flattened configuration: each value as text, keyed by its dotted path.
namespace meridian::config {

using FlatConfig = std::map<std::string, std::string>;

// Returns the values that a rule sets explicitly, including those equal to the defaults. `implied` is as for
// FlatteningVisitor.
FlatConfig flatten_site_settings(const SiteOverrides& settings, std::set<std::string>* implied = nullptr);

// Flattens a rule's condition for a digest that edges compare. Omits unset keys that older releases lack.
FlatConfig flatten_condition(const RuleConditionConfig& condition);

namespace detail {

inline std::string config_value_to_text(const std::string& value) { return value; }
inline std::string config_value_to_text(const HostPattern& value) { return show(value); }
inline std::string config_value_to_text(const StatusRange& value) { return show(value); }
inline std::string config_value_to_text(const Cidr& value) { return value.to_string(); }
inline std::string config_value_to_text(const HeaderValue& value) { return value.name + ": " + value.value; }
inline std::string config_value_to_text(const StatusTtl& value) {
  return std::to_string(value.status) + ": " + show(Seconds{}, value.ttl_s);
}

inline std::string config_value_to_text(const SocketAddress& value) { return value.ip(); }
inline std::string config_value_to_text(const geo::Country& value) {
  return value.is_unknown() ? std::string(kUnknown) : value.iso_code();
}
inline std::string config_value_to_text(std::uint32_t system) {
  return system == 0 ? std::string(kUnknown) : "AS" + std::to_string(system);
}

template <class Kind>
std::string config_value_to_text(Kind kind, const typename Kind::Value& value) {
  if constexpr (requires { show(kind, value); }) {
    return show(kind, value);
  } else if constexpr (std::is_same_v<typename Kind::Value, std::string>) {
    return value;
  } else if constexpr (std::is_same_v<typename Kind::Value, SocketAddress>) {
    return value.valid() ? value.to_string() : "";
  } else if constexpr (std::is_same_v<Kind, CountryCode>) {
    return value.iso_code();
  } else if constexpr (std::is_same_v<Kind, Location>) {
    return value ? "[" + show(Share{}, value->latitude) + ", " + show(Share{}, value->longitude) + "]" : "";
  } else {
    std::string list = "[";
    for (const auto& member : value) list += (list.size() > 1 ? ", " : "") + config_value_to_text(member);
    return list + "]";
  }
}

// Returns the name that identifies a list element when two configurations are compared. Returns "" if the
// element is identified by its position.
inline std::string list_element_name(const OriginConfig& origin) { return origin.url; }
template <class Struct>
inline std::string list_element_name(const Struct&) {
  return {};
}

}  // namespace detail

// A visitor that writes every configuration value as text under its dotted path.
class FlatteningVisitor {
 public:
  // `implied` may be nullptr. It receives the keys of optional blocks and list elements that have their
  // default values. If all keys of such a block do, the block's own path gets the value "{}" in `to`.
  // If `wanted` is given, keys and blocks that begin none of its sorted paths are skipped.
  FlatteningVisitor(std::string path, FlatConfig& to, std::set<std::string>* implied = nullptr,
                    const std::vector<std::string>* wanted = nullptr)
      : path_(std::move(path)), to_(to), implied_(implied), wanted_(wanted) {}

  template <class Kind>
  void param(std::string_view key, const typename Kind::Value& value, Kind kind, const ValueConstraints&,
             std::string_view) {
    if (is_wanted(key)) set(key, detail::config_value_to_text(kind, value));
  }
  template <class Struct>
  void block(std::string_view key, Struct& block, std::string_view) {
    if (!is_wanted(key)) return;
    FlatteningVisitor inner(child_path(key), to_, implied_);
    visit(inner, block);
  }
  template <class Struct>
  void optional_block(std::string_view key, std::optional<Struct>& block, std::string_view) {
    if (block) flatten_element(child_path(key), *block);
  }
  template <class Struct>
  void blocks(std::string_view key, std::vector<Struct>& blocks, std::size_t, std::size_t, std::string_view) {
    std::size_t i = 0;
    for (Struct& block : blocks)
      flatten_element(element_path(key, detail::list_element_name(block), i++), block);
  }
  void settings(const std::shared_ptr<const SiteOverrides>& settings, std::string_view) {
    std::set<std::string> implied;
    for (const auto& [key, value] :
         flatten_site_settings(*settings, implied_ == nullptr ? nullptr : &implied))
      to_[child_path(key)] = value;
    for (const std::string& key : implied) implied_->insert(child_path(key));
  }

 private:
  template <class Struct>
  void flatten_element(const std::string& path, Struct& element) {
    if (is_over_budget()) return;
    const std::size_t keys_before = to_.size();
    FlatteningVisitor inner(path, to_, implied_);
    visit(inner, element);
    if (implied_ == nullptr) return;
    FlatConfig defaults;
    FlatteningVisitor of_defaults(path, defaults);
    Struct fresh;
    visit(of_defaults, fresh);
    mark_implied(path, defaults, keys_before);
  }
  bool is_wanted(std::string_view key) const;
  void mark_implied(const std::string& path, const FlatConfig& defaults, std::size_t keys_before);
  void set(std::string_view key, std::string value);
  std::string child_path(std::string_view key) const;
  std::string element_path(std::string_view key, const std::string& name, std::size_t index) const;

  std::string path_;
  FlatConfig& to_;
  std::set<std::string>* implied_;
  const std::vector<std::string>* wanted_;
};

template <class Struct>
FlatConfig flatten_config(Struct block, std::set<std::string>* implied = nullptr) {
  FlatConfig keys;
  FlatteningVisitor visitor("", keys, implied);
  visit(visitor, block);
  return keys;
}

// Several units need these, and only one compiles them.
extern template FlatConfig flatten_config(RequireConfig, std::set<std::string>*);
extern template FlatConfig flatten_config(ResponseRuleConfig, std::set<std::string>*);
extern template FlatConfig flatten_config(RuleConditionConfig, std::set<std::string>*);

}  // namespace meridian::config
