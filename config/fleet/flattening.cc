#include "config/fleet/flattening.h"

#include <algorithm>

namespace meridian::config {

template FlatConfig flatten_config(RequireConfig, std::set<std::string>*);
template FlatConfig flatten_config(ResponseRuleConfig, std::set<std::string>*);
template FlatConfig flatten_config(RuleConditionConfig, std::set<std::string>*);

void FlatteningVisitor::mark_implied(const std::string& path, const FlatConfig& defaults,
                                     std::size_t keys_before) {
  std::size_t implied_keys = 0;
  for (const auto& [key, value] : defaults) {
    if (to_[key] != value) continue;
    implied_->insert(key);
    ++implied_keys;
  }
  if (implied_keys == to_.size() - keys_before) to_[path] = "{}";
}

bool FlatteningVisitor::is_wanted(std::string_view key) const {
  if (wanted_ == nullptr) return true;
  const auto next = std::lower_bound(wanted_->begin(), wanted_->end(), key);
  return next != wanted_->end() && next->starts_with(key);
}

void FlatteningVisitor::set(std::string_view key, std::string value) {
  spend_work(400 + 16 * (path_.size() + value.size()), "listing settings");
  to_[child_path(key)] = std::move(value);
}

std::string FlatteningVisitor::child_path(std::string_view key) const {
  return path_.empty() ? std::string(key) : path_ + "." + std::string(key);
}

std::string FlatteningVisitor::element_path(std::string_view key, const std::string& name,
                                            std::size_t index) const {
  return child_path(key) + "[" + (name.empty() ? std::to_string(index) : name) + "]";
}

}  // namespace meridian::config
