#include "control-plane/cluster/certificate_sync_tracker.h"

#include <algorithm>
#include <utility>

#include "lib/wire/json_object_reader.h"

namespace meridian::control {

Result<void> CertificateSyncTracker::record_progress(const std::string& edge, const wire::Json& progress,
                                                     const ClusterState& state, std::int64_t now_ms) {
  constexpr std::uint64_t kMaxAgainMs = 3'600'000, kMissed = 3;
  wire::JsonObjectReader fields(progress, "has");
  fields.allow_unknown();
  Follower follower;
  follower.era = fields.read_number("era");
  follower.revision = fields.read_number("revision");
  follower.thumbprint = fields.read_string("thumbprint", 0, wire::kMaxAcmeTextBytes);
  follower.waits_for = fields.read_string("waits_for", 0, wire::kMaxAcmeTextBytes);
  follower.silent_ms =
      now_ms + static_cast<std::int64_t>(kMissed * std::min(fields.read_number("again_ms"), kMaxAgainMs));
  if (auto finished = fields.finish_validation(); !finished) return finished;
  followers_[edge] = std::move(follower);
  const Membership::Edges& edges = state.membership().edges();
  if (followers_.size() > edges.size())
    std::erase_if(followers_, [&edges](const auto& each) { return !edges.contains(each.first); });
  return {};
}

bool CertificateSyncTracker::are_all_edges_synced(const ClusterState& state, std::uint64_t revision,
                                                  std::int64_t now_ms) const {
  const Membership::Edges& edges = state.membership().edges();
  return std::all_of(edges.begin(), edges.end(), [&](const auto& edge) {
    if (!edge.second.has_joined()) return true;
    const auto found = followers_.find(edge.first);
    // This edge has never reported. Wait for it only during the first kSettleMs after this node starts,
    // because an edge without a TLS listener never reports.
    if (found == followers_.end()) return now_ms >= settled_ms_;
    const Follower& follower = found->second;
    return now_ms >= follower.silent_ms ||
           (follower.thumbprint == state.certificates().account_key_thumbprint() &&
            (revision == 0 || (follower.era == state.era() && follower.revision >= revision)));
  });
}

std::string CertificateSyncTracker::acme_requests_blocked_reason(std::int64_t now_ms) const {
  for (const auto& [name, follower] : followers_) {
    if (now_ms < follower.silent_ms && !follower.waits_for.empty()) return follower.waits_for;
  }
  return {};
}

}  // namespace meridian::control
