#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/net/address.h"
#include "lib/stats/labels.h"

// Questions of operators about the requests that a fleet answers at this moment, and the edges' answers. Pure
// functions, for the control plane, which asks, and for edges.
namespace meridian::live {

// A filter as an operator writes it: "status" and "5xx".
struct FilterText {
  std::string name;
  std::string value;
  bool operator==(const FilterText&) const = default;
};

// The parts of a finished request that filters look at, besides its client.
struct FinishedRequest {
  std::string_view site = {};
  std::string_view method = {};
  std::string_view path = {};  // with its query
  int status = 0;
  stats::CacheResult result = stats::CacheResult::kLocal;
  std::int64_t duration_ms = 0;
};

// Selects the requests that match all of its filters. Made once, and then asked for every request. Immutable;
// any thread.
class RequestFilter {
 public:
  static constexpr std::size_t kStatuses = 1024;
  using Statuses = std::bitset<kStatuses>;

  // An error names the filter that is wrong, and what it allows.
  [[nodiscard]] static Result<RequestFilter> compile(std::span<const FilterText> texts);

  bool matches(const FinishedRequest& request) const {
    return statuses_[static_cast<std::size_t>(request.status) % kStatuses] && matches_other_fields(request);
  }
  const Statuses& statuses() const { return statuses_; }
  // The client is asked for last, because finding its address takes longer than all the rest.
  bool matches_client(const SocketAddress& client) const { return !client_ || client_->contains(client); }

 private:
  RequestFilter() { statuses_.set(); }
  [[nodiscard]] Result<void> add_filter(const FilterText& text);
  bool matches_other_fields(const FinishedRequest& request) const;

  Statuses statuses_;
  std::uint32_t results_ = UINT32_MAX;  // a bit for each result
  std::int64_t min_duration_ms_ = 0;
  std::string site_, method_, path_;  // empty: any
  bool is_path_with_query_ = false;
  std::optional<Cidr> client_;
};

// The names of all filters: "site, status, ...".
std::string filter_names();
bool is_filter_name(std::string_view name);

// A path without its query.
inline std::string_view without_query(std::string_view path) { return path.substr(0, path.find('?')); }

}  // namespace meridian::live
