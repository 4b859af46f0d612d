#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "config/rules/site_actions.h"

namespace meridian::config {

// Computes the headers that a client receives. Applies `cors`, `response_headers` and the headers of
// `on_response`, in this order, and completes Vary. Reuses its buffers.
class ResponseHeaderEditor {
 public:
  struct Response {
    int status = 200;
    bool is_https = false;
    bool is_from_origin = true;        // false if the edge has generated the response
    bool keeps_encoding_vary = false;  // true if the edge compresses, so that Vary must go on saying so
    std::uint64_t editing_rules = 0;   // see ResponseRuleList::DeliveryEffect
    // The request headers by which rules were chosen. Bit i of `vary_mask` selects element i.
    std::span<const std::string> rule_vary = {};
    std::uint64_t vary_mask = 0;
  };

  // Returns the edited lines of `blocks`, which are valid until the next call.
  std::string_view edit(const SiteActions& actions, const Response& response, const TemplateInput& input,
                        std::span<const std::string_view> blocks);

 private:
  bool is_removed(std::string_view name, std::size_t first_list, int status) const;
  void keep_line(std::string_view name, std::string_view line);
  void add_to_vary(std::string_view names);

  std::vector<const HeaderEdits*> lists_;
  bool merges_vary_ = false;
  std::string vary_;
  std::string added_;
  std::string lines_;
};

}  // namespace meridian::config
