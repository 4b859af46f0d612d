#include "control-plane/api/edges/admission_policy.h"

#include <algorithm>
#include <set>
#include <utility>

#include "control-plane/api/configuration/config_change.h"
#include "control-plane/api/edges/declared_address.h"
#include "lib/base/digest.h"

namespace meridian::control {
namespace {

std::unexpected<ApiResponse> refuse_admission(int status, std::string_view code, const std::string& detail) {
  return std::unexpected<ApiResponse>(problem_response(status, code, detail));
}

// Compares through Cidr, which also matches the IPv4-mapped addresses of a dual-stack listener.
bool is_same_machine_ip(const SocketAddress& own, const SocketAddress& other) {
  return own.is_valid() && other.is_valid() &&
         Cidr::from_address_and_prefix(own, own.family() == AF_INET6 ? 128 : 32).contains(other);
}

}  // namespace

ApiResponse invalid_reusable_token_response() {
  return problem_response(403, "join-token",
                          "The join token is not valid: it is unknown, revoked or expired. `meridian "
                          "join-token make` makes another one.");
}

const EdgeRecord* EdgeAdmissionPolicy::find_proven_record(const JoiningEdge& joining) const {
  const std::string& name = joining.declaration.name;
  const EdgeRecord* record = state_.membership().find_edge(name);
  if (const DepartedEdge* const departed = state_.joins().find_departed(name)) record = &departed->edge;
  return record != nullptr && record->has_certificate_serial(joining.serial) ? record : nullptr;
}

bool EdgeAdmissionPolicy::has_credentials(const JoiningEdge& joining) const {
  return joining.token || find_proven_record(joining) != nullptr;
}

EdgeAdmissionPolicy::OrRefusal<EdgeAdmissionPolicy::Decision> EdgeAdmissionPolicy::decide_on_join(
    const JoiningEdge& joining) const {
  if (!has_credentials(joining)) return std::unexpected<ApiResponse>(invalid_reusable_token_response());
  const std::string& name = joining.declaration.name;
  const EdgeRecord* const member = state_.membership().find_edge(name);
  const bool is_proven = find_proven_record(joining) != nullptr;
  // An edge whose response was lost repeats its request with the same key.
  if (member != nullptr && (is_proven || (member->has_joined() && member->key == joining.key)))
    return Decision{.edge = *member, .is_member = true};
  if (member == nullptr && state_.membership().edges().size() >= kMaxEdges)
    return refuse_admission(422, "too-many-edges", "The cluster has reached its limit of edges.");
  if (!is_proven) return decide_on_new_edge(joining);
  const DepartedEdge& departed = *state_.joins().find_departed(name);
  Decision decision{.edge = departed.edge, .admission = departed.admission};
  apply_changed_addresses(joining.declaration, decision);
  return validate(std::move(decision), joining.source);
}

EdgeAdmissionPolicy::OrRefusal<EdgeAdmissionPolicy::Decision> EdgeAdmissionPolicy::decide_on_new_edge(
    const JoiningEdge& joining) const {
  const OrRefusal<std::string> region = choose_region(joining);
  if (!region) return std::unexpected<ApiResponse>(region.error());
  Decision decision;
  decision.edge.name = joining.declaration.name;
  decision.edge.region = *region;
  decision.edge.labels = joining.declaration.labels;
  decision.admission.token = joining.token.value_or(JoinTokenRecord()).name;
  if (const EdgeRecord* const holder = state_.membership().find_edge(decision.edge.name)) {
    if (!holder->has_joined())
      return refuse_admission(409, "name-taken",
                              "The edge " + holder->name +
                                  " is revoked, or was declared with its own token. `meridian edge token " +
                                  holder->name + "` makes a token with which it can join.");
    if (!may_replace(*holder, *region, joining.source))
      return refuse_admission(409, "name-taken",
                              "Another edge has the name " + holder->name +
                                  ". Give this one another --name, or free the name with `meridian edge "
                                  "remove " +
                                  holder->name + "`.");
    decision.edge.seq = holder->seq;
  }
  apply_changed_addresses(joining.declaration, decision);
  return validate(std::move(decision), joining.source);
}

EdgeAdmissionPolicy::OrRefusal<std::string> EdgeAdmissionPolicy::choose_region(
    const JoiningEdge& joining) const {
  const std::string& asked = joining.declaration.region;
  if (joining.token && !joining.token->region.empty()) {
    if (asked.empty() || asked == joining.token->region) return joining.token->region;
    return refuse_admission(403, "region",
                            "The join token admits only edges of region " + joining.token->region + ".");
  }
  const auto& regions = settings_.region_addresses;
  std::set<std::string> known, matching;
  std::vector<SocketAddress> own = {declared_ip_address(joining.declaration.peer)};
  for (const std::string& url : usable_addresses(joining.declaration))
    own.push_back(declared_ip_address(url));
  for (const auto& [name, listed] : regions) {
    known.insert(name);
    if (std::find_first_of(listed.begin(), listed.end(), own.begin(), own.end(), is_same_machine_ip) !=
        listed.end())
      matching.insert(name);
  }
  if (!asked.empty()) {
    for (const auto& [name, edge] : state_.membership().edges()) known.insert(edge.region);
    if (regions.empty() || known.contains(asked)) return asked;
    return refuse_admission(
        422, "unknown-region",
        unknown_name_error("'" + asked + "' is not a region of the fleet", known).error().context + ".");
  }
  if (matching.size() == 1) return *matching.begin();
  if (regions.size() == 1) return regions.begin()->first;
  if (settings_.version == 0)
    return refuse_admission(422, "no-region",
                            "The fleet has no configuration yet, so the edge's region is unknown. Run "
                            "`meridian config apply`, or start the edge with --region.");
  if (regions.empty()) return std::string("default");
  return refuse_admission(422, "no-region",
                          std::string(matching.empty() ? "No region has" : "Several regions have") +
                              " the edge's address " + (own.front().is_valid() ? own.front().ip() : "") +
                              " in `addresses`. Start the edge with --region, or with --address.");
}

bool EdgeAdmissionPolicy::may_replace(const EdgeRecord& edge, const std::string& region,
                                      const SocketAddress& source) const {
  return state_.joins().find_admission(edge.name) != nullptr && edge.region == region &&
         detector_.may_replace(edge, is_same_machine_ip(declared_ip_address(edge.peer), source), now_ms_);
}

std::vector<std::string> EdgeAdmissionPolicy::usable_addresses(
    const wire::EdgeDeclaration& declaration) const {
  std::vector<std::string> urls = declaration.addresses;
  if (settings_.has_certificates)
    urls.insert(urls.end(), declaration.acme_addresses.begin(), declaration.acme_addresses.end());
  return urls;
}

// Keeps the changes of `meridian edge set` for as long as the edge declares the same addresses.
void EdgeAdmissionPolicy::apply_changed_addresses(const wire::EdgeDeclaration& declaration,
                                                  Decision& decision) const {
  constexpr std::size_t kDigestDigits = 16;
  const wire::EdgeDeclaration usable{.addresses = usable_addresses(declaration), .peer = declaration.peer};
  const std::string digest = sha256_hex(serialize(usable)).substr(0, kDigestDigits);
  if (std::exchange(decision.admission.declared, digest) == digest) return;
  decision.edge.addresses = usable.addresses;
  decision.edge.peer = usable.peer;
}

EdgeAdmissionPolicy::OrRefusal<EdgeAdmissionPolicy::Decision> EdgeAdmissionPolicy::decide_on_addresses(
    const EdgeRecord& edge, const JoiningEdge& joining) const {
  Decision decision{.edge = edge, .is_member = true};
  if (const AdmissionRecord* const admission = state_.joins().find_admission(edge.name)) {
    decision.admission = *admission;
    apply_changed_addresses(joining.declaration, decision);
  } else {
    const auto is_own = [&joining](const std::string& text) {
      return is_same_machine_ip(declared_ip_address(text), joining.source);
    };
    const std::vector<std::string> urls = usable_addresses(joining.declaration);
    if (edge.addresses.empty() && std::all_of(urls.begin(), urls.end(), is_own))
      decision.edge.addresses = urls;
    if (edge.peer.empty() && is_own(joining.declaration.peer)) decision.edge.peer = joining.declaration.peer;
  }
  if (decision.edge == edge) return decision;
  const bool has_moved = decision.edge.peer != edge.peer;
  OrRefusal<Decision> valid = validate(std::move(decision), joining.source);
  if (valid || valid.error().status != 409 || !has_moved) return valid;
  // The edge has left its old peer address in any case. If it kept that, edges that exchange their addresses
  // would wait for each other forever.
  Decision release{.edge = edge, .is_member = true, .refusal = std::move(valid).error()};
  release.edge.peer.clear();
  return release;
}

EdgeAdmissionPolicy::OrRefusal<EdgeAdmissionPolicy::Decision> EdgeAdmissionPolicy::validate(
    Decision decision, const SocketAddress& source) const {
  const EdgeRecord& edge = decision.edge;
  if (const std::string wrong = validate_edge_record(edge); !wrong.empty())
    return refuse_admission(400, "invalid-edge", wrong + ".");
  const Result<SocketAddress> peer = SocketAddress::parse(edge.peer);
  if (!peer) return decision;
  if (const std::string_view why = peers_ == nullptr ? "" : peers_->refusal_reason(*peer); !why.empty())
    return refuse_admission(422, "forbidden-peer",
                            "peer " + edge.peer + " " + std::string(why) +
                                "; start the edge with another --address, or add this one to `allow_origins` "
                                "in the node's configuration file.");
  for (const auto& [name, other] : state_.membership().edges()) {
    if (name == edge.name || !(declared_ip_address(other.peer) == *peer)) continue;
    if (!may_replace(other, edge.region, source))
      return refuse_admission(409, "peer-taken",
                              "peer " + edge.peer + " is the address of edge " + name +
                                  "; remove that edge, or start this one with another --peer.");
    decision.to_evict = &other;
  }
  return decision;
}

}  // namespace meridian::control
