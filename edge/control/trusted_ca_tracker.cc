#include "edge/control/trusted_ca_tracker.h"

#include "lib/wire/json.h"

namespace meridian::edge {

void TrustedCaTracker::on_snapshot(std::uint64_t /*seq*/, const SnapshotSections& members,
                                   bool /*is_other_history*/) {
  for (const auto& [name, json] : members) {
    if (name == "authority") apply_ca_record(json);
  }
}

void TrustedCaTracker::on_delta(const wire::ControlStreamEvent& delta) {
  if (delta.kind == "authority") apply_ca_record(delta.body);
}

void TrustedCaTracker::apply_ca_record(std::string_view ca_record) {
  const Result<wire::Json> json = wire::Json::parse(ca_record);
  const wire::Json* const trusted = json ? json->find("trusted") : nullptr;
  if (trusted == nullptr || !trusted->is_kind(wire::Json::Kind::kArray)) return;
  std::string all;
  for (const wire::Json& each : trusted->items()) {
    const wire::Json* const certificate = each.find("certificate");
    if (certificate == nullptr || !certificate->is_kind(wire::Json::Kind::kString)) return;
    all += certificate->text();
  }
  // Ignore an empty list, because a cluster always has at least one CA.
  if (!all.empty()) on_cas_changed_(all);
}

}  // namespace meridian::edge
