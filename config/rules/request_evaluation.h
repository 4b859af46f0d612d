#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/load/diagnostics.h"
#include "config/rules/rule_set.h"
#include "config/rules/site_actions.h"
#include "config/schema/edge_config.h"
#include "lib/base/result.h"
#include "lib/geo/location.h"
#include "lib/http/caching/reuse.h"

// The input and the result of RequestEvaluator.
namespace meridian::config {

// Stands for the request id, which an edge makes at random.
inline constexpr std::string_view kSampleRequestId = "REQUEST-ID";
inline constexpr std::string_view kSampleClient = "192.0.2.1";

// A request of a client that connects directly, by HTTP/1.1.
struct SampleRequest {
  // Sets the next four members, and drops a fragment. The error's context is a sentence about the URL.
  [[nodiscard]] Result<void> set_url(std::string_view url);
  std::string scheme, authority, target;
  std::string host;  // in lower case, without the port

  std::string method = "GET";
  std::string header_lines;  // see http::append_field(); without Host
  SocketAddress client;
  geo::GeoLocation location;
  std::int64_t wall_ms = 0;
};

// A site with one request's rules applied. A header value from a secret holds the secret's placeholder.
struct EffectiveSettings {
  SiteConfig site;
  SiteActions actions;
};

struct PredictedOriginRequest {
  struct Server {
    std::string url;
    bool is_backup = false;
    std::string host;    // the Host header
    std::string target;  // with the path of `url` in front
  };
  std::vector<Server> servers;
  std::string method;
  std::string header_lines;  // without Host and the headers that frame the body
};

struct RequestEvaluation {
  enum class Outcome : std::uint8_t {
    kRefused,
    kRedirect,
    kFixedResponse,
    kPreflight,
    kPurge,
    kPass,
    kCache
  };
  Outcome outcome = Outcome::kRefused;
  int status = 0;               // that of the edge's own answer; 0 if the origin or the cache supplies it
  std::string reason;           // a phrase that names the cause of the edge's own answer
  bool is_over_budget = false;  // if true, the request is refused, and `reason` names the budget
  http::MissReason bypass = http::MissReason::kNone;

  std::vector<RuleSet::Candidate> rules;
  std::shared_ptr<const EffectiveSettings> settings;  // never nullptr

  // The `require` blocks that apply. The other members describe a client that has the credentials.
  struct Requirement {
    const RequireConfig* config = nullptr;
    std::optional<std::uint32_t> rule = {};  // nullopt for the site's own
  };
  std::vector<Requirement> requirements;
  bool needs_client_certificate = false;
  bool is_protected() const { return !requirements.empty() || needs_client_certificate; }

  std::string key;                   // set only for kCache
  std::vector<std::string> variant;  // the parts of the variant key that the site adds to the origin's Vary
  std::vector<std::string> aliases;  // other URLs whose purge removes the response
  std::optional<PredictedOriginRequest> origin_request;

  // The header lines that the configuration sets in the edge's own answer, or else in a 200 of the origin.
  std::string response_lines;
  std::string body;  // set only for kFixedResponse

  // Why the `redirect_map` in force could not be read. If set, the request counts as not listed there.
  std::string redirect_map_error;
};

// Returns the text to show in place of a request header's value if an environment variable is part of it, and
// otherwise nullptr. An edge's file takes its secrets from the environment.
const std::string* find_hidden_header_value(const SiteConfig& site, std::string_view name,
                                            const Diagnostics& positions);

// Returns a word for the outcome, such as "redirect".
std::string_view outcome_name(RequestEvaluation::Outcome outcome);

}  // namespace meridian::config
