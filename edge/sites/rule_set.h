#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "config/edge_config.h"
#include "edge/sites/guarded_paths.h"
#include "edge/sites/path_patterns.h"
#include "edge/sites/rule_conditions.h"

namespace meridian::edge {

// The rules of one site, in their order. Immutable.
class RuleSet {
 public:
  explicit RuleSet(std::vector<config::RuleConfig> rules);

  // The rules that apply to a request, ascending.
  struct Match {
    std::vector<std::uint32_t> rules;
    // Other rules for this path change the request to the origin, or what is stored, for reasons that the
    // cache key does not show. A stored response is then only for requests with the same selector().
    bool is_selective = false;
    // The rules change how the query enters the cache key.
    bool changes_query = false;
    // Further rules whose limits apply in addition, and none of their other keys. See find_limits().
    std::vector<std::uint32_t> added_limits = {};
  };
  // `path`: that of the cache key, without the query. Fills `match`, whose memory is used again.
  void match(std::string_view path, const RuleMatchInput& subject, Match& match) const;
  std::string cache_variant_key(const Match& match) const;
  // The match as text, so that another edge with the same rules can repeat it without knowing the client.
  // Empty where the match is not selective.
  std::string serialize_match(const Match& match) const;
  // Repeats the match of the asking edge. That edge has the same rules if choice() of the result is the same
  // text.
  void match(std::string_view path, std::string_view choice, Match& match) const;

  // Whether the limits of a request depend on its path.
  bool has_path_rate_limits() const { return has_path_rate_limits_; }
  // Finds the limits for the readings of a path (PathReadings). Returns false if they are those of `match`.
  // Otherwise `to.rules` has the last rule that sets `limit` for the path or one of its spellings, if any,
  // and `to.added_limits` the other rules that cover it. Uses the memory of `scratch`.
  bool find_rate_limits(std::span<const std::string_view> readings, const RuleMatchInput& subject,
                        const Match& match, Match& to, std::vector<std::uint32_t>& scratch) const;
  // After find_limits(): adds all rules that cover further readings. Returns false if there are none.
  bool add_rate_limits(std::span<const std::string_view> readings, const RuleMatchInput& subject, Match& to,
                       std::vector<std::uint32_t>& scratch) const;

  // The demands of rules on a client's certificate for these readings of a path, beyond the rules of `match`.
  struct ClientCertRequirement {
    bool is_required = false;
    std::span<const std::string> names;  // empty: any
  };
  bool has_client_cert_rules() const { return has_client_cert_rules_; }
  ClientCertRequirement client_cert_requirement(std::span<const std::string_view> readings,
                                                const RuleMatchInput& subject, const Match& match,
                                                std::vector<std::uint32_t>& scratch) const;

  // The rules for this path that change how its query enters the key. They have no conditions.
  std::vector<const config::RuleConfig*> query_rules(std::string_view path) const;
  bool has_query_rules() const { return !cache_key_digest_.empty(); }
  // Changes with anything by which the keys of the site's URLs may change.
  const std::string& cache_key_digest() const { return cache_key_digest_; }

  const config::RuleConfig& at(std::uint32_t rule) const { return rules_[rule]; }
  std::size_t size() const { return rules_.size(); }

 private:
  struct Traits {
    bool is_conditional = false;
    bool is_selective = false;
    bool changes_query = false;
    bool sets_limit = false;
    bool matches_suffix = false;  // has a pattern such as "*.css"
    bool sets_optional = false;   // of `client_certificate`, as the next one
    bool sets_names = false;
    std::uint64_t digest = 0;  // of what the rule sets, if that matters for what is stored
  };
  static Traits traits_of(const config::RuleConfig& rule);
  std::string compute_version() const;
  bool conditions_hold(std::uint32_t rule, const RuleMatchInput& subject) const;
  // `applies` returns whether a rule with conditions applies.
  template <class Applies>
  void match_if(std::string_view path, const Applies& applies, Match& match) const;

  std::vector<config::RuleConfig> rules_;
  std::vector<Traits> traits_;
  PathPatterns paths_;
  GuardedPaths limited_paths_;
  GuardedPaths client_cert_paths_;
  bool has_path_rate_limits_ = false;
  bool has_client_cert_rules_ = false;
  std::string cache_key_digest_;
  std::string version_;  // empty: no match is ever selective
};

}  // namespace meridian::edge
