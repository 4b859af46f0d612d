#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "edge/control/control_state.h"

namespace meridian::edge {

// Tracks the cluster's trusted CAs from the event stream, and passes them on as one PEM text, newest last, in
// the same form as a join response (Membership::trusted_ca_pem). Ignores data that cannot be parsed.
class TrustedCaTracker final : public ControlSubscriber {
 public:
  explicit TrustedCaTracker(std::function<void(const std::string&)> trusts)
      : on_cas_changed_(std::move(trusts)) {}
  void on_snapshot(std::uint64_t seq, const SnapshotSections& members, bool is_other_history) override;
  void on_delta(const wire::ControlStreamEvent& delta) override;

 private:
  void apply_ca_record(std::string_view ca_record);

  const std::function<void(const std::string&)> on_cas_changed_;
};

}  // namespace meridian::edge
