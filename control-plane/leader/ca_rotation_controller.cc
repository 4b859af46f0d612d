#include "control-plane/leader/ca_rotation_controller.h"

#include <algorithm>
#include <utility>

#include "lib/base/logger.h"

namespace meridian::control {
namespace {

constexpr std::int64_t kMinPauseMs = 1000;
constexpr std::int64_t kMaxPauseMs = 60'000;

}  // namespace

CaRotationController::CaRotationController(EventLoop& loop, ClusterLog& log, LeaderElection& leadership,
                                           ClusterCa& cluster_ca, std::int64_t life_ms)
    : loop_(loop),
      log_(log),
      leadership_(leadership),
      cluster_ca_(cluster_ca),
      life_ms_(life_ms),
      timer_(loop, [this] { reconcile(); }) {
  log_.add_observer(*this);
}

CaRotationController::~CaRotationController() { log_.remove_observer(*this); }

// Returns the CAs whose issued certificates may still be valid. A CA stops signing when its successor is
// created, and expires at the later of these times:
// - one certificate lifetime (`life_ms_`) after its successor was created
// - its `until_ms`, which covers edge certificates issued with a longer lifetime
//
// A quarter of `life_ms_` is added for clock skew.
std::vector<CaRecord> CaRotationController::unexpired_cas(const Membership& members) const {
  const std::vector<CaRecord>& all = members.ca_records();
  std::vector<CaRecord> kept;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (i + 1 < all.size()) {
      const Result<CertificateInfo> successor = read_certificate(all[i + 1].certificate);
      const std::int64_t made_ms =
          successor ? successor->not_before_ms + ClusterCa::kBackdateMs : loop_.wall_ms();
      if (loop_.wall_ms() > std::max(made_ms + life_ms_, all[i].until_ms) + life_ms_ / 4) continue;
    }
    kept.push_back(all[i]);
  }
  return kept;
}

void CaRotationController::reconcile() {
  timer_.arm(std::clamp(life_ms_ / 16, kMinPauseMs, kMaxPauseMs));
  const ClusterState& state = *log_.state();
  if (running_ || !leadership_.is_leader() || state.leader_epoch() != leadership_.epoch()) return;
  const Membership& members = state.membership();
  if (members.ca_records().empty()) {
    Result<CaRecord> first = cluster_ca_.create_next_ca(members, loop_.wall_ms());
    if (!first) {
      process_logger().error("cannot make the cluster's certificate authority: " + first.error().context);
      return;
    }
    return append_entry("authority-key", make_ca_key_payload(*first));
  }
  if (members.unannounced_ca() != nullptr) {
    return append_entry(
        "authority", make_ca_announcement_payload(members.ca_list_version(), members.unannounced_ca()->number,
                                                  members.ca_records()));
  }
  const std::vector<CaRecord> kept = unexpired_cas(members);
  if (kept.size() < members.ca_records().size())
    append_entry("authority",
                 make_ca_announcement_payload(members.ca_list_version(), members.signing_ca_number(), kept));
}

void CaRotationController::append_entry(std::string kind, std::string payload) {
  running_ = true;
  LogCommand command;
  command.kind = std::move(kind);
  command.payload = std::move(payload);
  command.author = log_.local_node_name();
  command.epoch = leadership_.epoch();
  log_.append(std::move(command), [this](const Result<AppendReceipt>& receipt) {
    running_ = false;
    if (receipt) return reconcile();
    // Retry later, based on the state at that time.
    timer_.arm(kMinPauseMs);
  });
}

}  // namespace meridian::control
