#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"

namespace meridian::config {

// The redirects of a `redirect_map` file (docs/serve/rewrites.md). A lookup hashes the path once. Immutable.
class RedirectMap {
 public:
  static constexpr std::size_t kMaxFileBytes = std::size_t{128} << 20U;

  // An error names the file and the line.
  [[nodiscard]] static Result<std::shared_ptr<const RedirectMap>> load(const std::string& file);
  [[nodiscard]] static Result<std::shared_ptr<const RedirectMap>> parse(std::string_view text,
                                                                        const std::string& file);

  struct Redirect {
    int status = 301;
    std::string location;
  };
  // The arguments are normalized as in a cache key. `query` is empty or begins with "?". A line with a query
  // precedes one without, and then a line with a host precedes one without.
  std::optional<Redirect> find(std::string_view authority, std::string_view path,
                               std::string_view query) const;

  std::size_t size() const { return entries_.size(); }
  std::uint64_t content_hash() const { return content_hash_; }

 private:
  struct Entry {
    std::string source;  // host, path and query; the first and the last may be empty
    std::string target;
    std::uint32_t line = 0;
    std::uint32_t next = 0;  // the next entry of the same slot, plus 1
    std::uint16_t status = 301;
  };

  // Returns a sentence about the problem, or "" if the line was added.
  std::string add_line(const std::vector<std::string>& fields, std::uint32_t line);
  const Entry* find_exactly(std::string_view host, std::string_view path, std::string_view query) const;
  std::size_t slot_of(std::string_view path, std::string_view query) const;

  std::vector<Entry> entries_;
  std::vector<std::uint32_t> slots_;  // the first entry of each slot, plus 1
  bool has_hosts_ = false;
  bool has_queries_ = false;
  std::uint64_t content_hash_ = 0;
};

}  // namespace meridian::config
