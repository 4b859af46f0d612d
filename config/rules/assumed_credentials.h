#pragma once

#include <deque>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/rules/request_evaluation.h"

namespace meridian::config {

// Edits a request as an edge does once it has accepted the credentials: removes them, and adds the headers
// that identify the client. The values of those are descriptions, such as "<claim sub>". The edited head
// points into this object.
class AssumedCredentials {
 public:
  // Removes the headers that only the edge may set on a site with this `require`.
  static void remove_identity_headers(const RequireConfig& require, http::FieldList& fields);

  void accept(const RequireConfig& require, const SiteConfig& site, http::RequestHead& head);
  // Returns true if the origin learns who the client is, so that the request bypasses the cache.
  bool is_personal() const { return is_personal_; }

 private:
  void remove_parameter(std::string_view name, http::RequestHead& head);
  void remove_cookies(const std::vector<std::string>& patterns, http::FieldList& fields);
  std::string_view keep(std::string text) { return texts_.emplace_back(std::move(text)); }

  std::deque<std::string> texts_;
  bool is_personal_ = false;
};

}  // namespace meridian::config
