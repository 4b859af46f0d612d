#include "config/rules/work_limits.h"

#include "config/schema/site_overrides.h"
#include "config/schema/tables.h"

namespace meridian::config {
namespace {

// A visitor that estimates the heap memory of settings. It avoids sizeof, which differs between machines.
class SettingsSizeVisitor {
 public:
  void param(std::string_view, const auto& value, const auto&...) { add(value); }
  void block(std::string_view, auto& member, std::string_view) { visit(*this, member); }
  void optional_block(std::string_view, auto& member, std::string_view) {
    if (member) visit(*this, *member);
  }
  void blocks(std::string_view, auto& members, const auto&...) {
    bytes_ += 256 * members.size();
    for (auto& member : members) visit(*this, member);
  }
  void settings(const std::shared_ptr<const SiteOverrides>&, std::string_view) {}
  std::uint64_t bytes() const { return bytes_; }

 private:
  template <class Value>
  void add(const Value& value) {
    if constexpr (std::is_same_v<Value, std::string>) {
      bytes_ += value.size();
    } else if constexpr (std::is_same_v<Value, HeaderValue>) {
      bytes_ += 128 + value.name.size() + value.value.size();
    } else if constexpr (requires { value.capacity(); }) {
      bytes_ += 32 * value.size();
      for (const auto& member : value) add(member);
    }
  }

  std::uint64_t bytes_ = 0;
};

}  // namespace

bool spend_on_site_copy(const SiteConfig& site, std::span<const RuleConfig* const> rules) {
  std::uint64_t headers = 0;
  const auto spend_on = [&headers](const SiteConfig& values, bool is_merged) {
    SettingsSizeVisitor size;
    visit(size, const_cast<SiteConfig&>(values));  // the visitor only reads
    const std::uint64_t added = values.request_headers.size() + values.response_headers.size();
    headers += added;
    return spend_work(4000 + 4 * size.bytes() + (is_merged ? 16 * added * headers : 0), "applying rules");
  };
  bool fits = spend_on(site, false);
  for (const RuleConfig* const rule : rules) fits = fits && spend_on(rule->settings->values, true);
  return fits;
}

}  // namespace meridian::config
