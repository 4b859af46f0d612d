#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "edge/control/control_state.h"

namespace meridian::edge {

// Follows the set of authorities that the cluster trusts, as sent in the stream: all of them in one PEM text,
// newest last, in the same form as for an edge that joins (Membership::trusted). Unreadable data changes
// nothing.
class TrustedCaTracker final : public ControlSubscriber {
 public:
  explicit TrustedCaTracker(std::function<void(const std::string&)> trusts)
      : on_cas_changed_(std::move(trusts)) {}
  void on_snapshot(std::uint64_t seq, const SnapshotSections& members, bool is_other_history) override;
  void on_delta(const wire::Event& delta) override;

 private:
  void apply_ca_record(std::string_view authority);

  const std::function<void(const std::string&)> on_cas_changed_;
};

}  // namespace meridian::edge
