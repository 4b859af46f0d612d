#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "control-plane/api/server/problem.h"
#include "control-plane/cluster/gone_edge_detector.h"
#include "control-plane/log/cluster_state.h"
#include "lib/base/result.h"
#include "lib/net/address_rules.h"
#include "lib/wire/fleet_join.h"

namespace meridian::control {

// The parts of the fleet configuration that decide how an edge is declared.
struct AdmissionSettings {
  std::uint64_t version = 0;  // 0 if the fleet has no configuration
  std::map<std::string, std::vector<SocketAddress>> region_addresses = {};
  bool has_certificates = false;  // true if the fleet configuration has `acme` or `certificates`
};

// An edge that asks to join, with the credentials that it has proven.
struct JoiningEdge {
  wire::EdgeDeclaration declaration = {};
  std::optional<JoinTokenRecord> token = {};  // nullopt if its token is not valid
  std::string serial = {};                    // of its client certificate, if that has the declared name
  std::string key = {};                       // digest of the public key that it wants certified
  SocketAddress source = {};
};

// Decides whether an edge may join with a reusable token or return, and with which record. Changes nothing.
// The references must outlive the object.
class EdgeAdmissionPolicy {
 public:
  struct Decision {
    EdgeRecord edge = {};  // the record to store, without the new certificate
    AdmissionRecord admission = {};
    bool is_member = false;  // true if the edge has joined already, and only needs a certificate
    const EdgeRecord* to_evict = nullptr;  // a gone edge that must leave first, as it has the peer address
    std::optional<ApiResponse> refusal =
        {};  // the response once `edge` is stored, if the request still fails
  };
  template <class Value>
  using OrRefusal = std::expected<Value, ApiResponse>;

  // `peers` restricts peer addresses; nullptr allows any.
  EdgeAdmissionPolicy(const ClusterState& state, const AdmissionSettings& settings,
                      const GoneEdgeDetector& detector, const OutboundAddressRules* peers,
                      std::int64_t now_ms)
      : state_(state), settings_(settings), detector_(detector), peers_(peers), now_ms_(now_ms) {}

  // Returns true if the edge has a valid token, or the certificate of a member or of a departed edge.
  bool has_credentials(const JoiningEdge& joining) const;
  OrRefusal<Decision> decide_on_join(const JoiningEdge& joining) const;
  // Applies the addresses that a member declares. An edge that joined with a reusable token owns its
  // addresses. Any other edge may only fill in what its operator left empty, and only with the IP address
  // that it connects from.
  OrRefusal<Decision> decide_on_addresses(const EdgeRecord& edge, const JoiningEdge& joining) const;

 private:
  const EdgeRecord* find_proven_record(const JoiningEdge& joining) const;
  OrRefusal<Decision> decide_on_new_edge(const JoiningEdge& joining) const;
  OrRefusal<std::string> choose_region(const JoiningEdge& joining) const;
  bool may_replace(const EdgeRecord& edge, const std::string& region, const SocketAddress& source) const;
  std::vector<std::string> usable_addresses(const wire::EdgeDeclaration& declaration) const;
  void apply_changed_addresses(const wire::EdgeDeclaration& declaration, Decision& decision) const;
  OrRefusal<Decision> validate(Decision decision, const SocketAddress& source) const;

  const ClusterState& state_;
  const AdmissionSettings& settings_;
  const GoneEdgeDetector& detector_;
  const OutboundAddressRules* const peers_;
  const std::int64_t now_ms_;
};

// Returns the same 403 response for every invalid token.
ApiResponse invalid_reusable_token_response();

}  // namespace meridian::control
