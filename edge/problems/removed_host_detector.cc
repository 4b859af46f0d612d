#include "edge/problems/removed_host_detector.h"

#include <string_view>

#include "config/derived/probed_sites.h"

namespace meridian::edge {

void RemovedHostDetector::record_change(const SiteTable& before, const SiteTable& after,
                                        std::int64_t now_ms) {
  // A pattern can be looked up like a host: "*.a.test" matches only wildcards that cover all of its hosts.
  std::erase_if(removed_, [&](const auto& each) {
    return now_ms - each.second.at_ms >= kRememberMs || after.find(each.first) != SiteTable::kNone;
  });
  for (std::size_t i = 0; i < before.size(); ++i) {
    if (i < after.size() && &before.at(i) == &after.at(i)) continue;
    for (const config::HostPattern& pattern : before.at(i).config.hosts) {
      const std::string text = config::host_pattern_text(pattern);
      if (after.find(text) == SiteTable::kNone && removed_.size() < kMaxRemoved)
        removed_[text] = {before.at(i).config.name, now_ms};
    }
  }
}

const RemovedHostDetector::Removals::value_type* RemovedHostDetector::find_removal(
    const std::string& host, std::int64_t now_ms) const {
  auto found = removed_.find(host);
  for (std::size_t dot = host.find('.'); found == removed_.end() && dot != std::string::npos;
       dot = host.find('.', dot + 1))
    found = removed_.find("*" + host.substr(dot));
  if (found == removed_.end()) found = removed_.find(std::string_view("*"));
  return found == removed_.end() || now_ms - found->second.at_ms >= kRememberMs ? nullptr : &*found;
}

void RemovedHostDetector::detect(const SiteTable& sites, const HostRequestCounter::Counts& requests,
                                 std::int64_t now_ms, DetectedProblems& to) {
  for (const auto& [host, count] : requests) {
    if (!removed_.empty() && find_removal(host, now_ms) != nullptr) requested_.add(host, count, now_ms);
  }
  for (const std::string& host : requested_.collect_repeated(now_ms)) {
    const Removals::value_type* const removal = find_removal(host, now_ms);
    if (removal == nullptr || sites.find(host) != SiteTable::kNone) {
      requested_.remove(host);
      continue;
    }
    const std::string& pattern = removal->first;
    to.push_back({.kind = wire::ProblemKind::kHostNotServed,
                  .site = removal->second.site,
                  .subject = pattern == "*" ? host : pattern,
                  .cause = "a configuration change removed " + pattern + " from the hosts of site " +
                           removal->second.site + ", and its requests are refused"});
  }
}

}  // namespace meridian::edge
