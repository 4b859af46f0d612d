#include <cstdlib>

#include "control-plane/drill/analysis/diagnosis.h"
#include "control-plane/drill/environment/fleet_calls.h"
#include "lib/wire/json_object_reader.h"

namespace meridian::drill {

void write_fault_details(const std::string& dimensions, const std::vector<FurtherFault>& further,
                         wire::JsonWriter& to) {
  if (!dimensions.empty()) to.key("network").string(dimensions);
  if (further.empty()) return;
  to.key("with").begin_array();
  for (const FurtherFault& each : further) to.string(each.text());
  to.end_array();
}

void write_json(const FailureCause& cause, wire::JsonWriter& to) {
  to.begin_object().key("label").string(cause.label).key("why").string(cause.why);
  to.key("setting").string(cause.setting).key("fix").string(cause.fix);
  to.key("flaw").boolean(cause.is_flaw).end_object();
}

void write_json(const DrillDiagnosis& diagnosis, wire::JsonWriter& to) {
  const FaultEvidence& evidence = diagnosis.evidence;
  to.begin_object().key("had_clients").boolean(evidence.had_clients);
  to.key("stalled").boolean(evidence.was_stalled);
  to.key("hurt_share")
      .raw_json(std::to_string(evidence.affected_share))
      .key("hurt_us")
      .integer(evidence.last_failure_us);
  to.key("recovered")
      .boolean(evidence.has_recovered)
      .key("ignoring_ttl_us")
      .integer(evidence.stale_last_failure_us);
  to.key("fault_us").integer(evidence.fault_us).key("limit_us").integer(evidence.limit_us);
  to.key("problems").begin_array();
  for (const std::string& kind : evidence.problems) to.string(kind);
  to.end_array().key("causes").begin_array();
  for (const FailureCause& cause : diagnosis.causes) write_json(cause, to);
  to.end_array().end_object();
}

std::optional<DrillDiagnosis> parse_diagnosis(const wire::Json& json) {
  wire::JsonObjectReader fields(json, "");
  const auto time_us = [&](std::string_view name) {
    return static_cast<std::int64_t>(fields.read_number(name, INT64_MAX));
  };
  DrillDiagnosis diagnosis;
  FaultEvidence& evidence = diagnosis.evidence;
  evidence.had_clients = fields.read_bool("had_clients");
  evidence.was_stalled = fields.read_bool_or("stalled", false);
  evidence.has_recovered = fields.read_bool("recovered");
  evidence.affected_share = std::strtod(json_field_text(&json, "hurt_share").c_str(), nullptr);
  evidence.last_failure_us = time_us("hurt_us");
  evidence.stale_last_failure_us = time_us("ignoring_ttl_us");
  evidence.fault_us = time_us("fault_us");
  evidence.limit_us = time_us("limit_us");
  if (!fields.ok()) return std::nullopt;
  for (const wire::Json& kind : json_array_items(&json, "problems")) evidence.problems.push_back(kind.text());
  for (const wire::Json& cause : json_array_items(&json, "causes")) {
    const wire::Json* const flaw = cause.find("flaw");
    diagnosis.causes.push_back({json_field_text(&cause, "label"), json_field_text(&cause, "why"),
                                json_field_text(&cause, "setting"), json_field_text(&cause, "fix"),
                                flaw != nullptr && flaw->as_bool()});
  }
  return diagnosis;
}

}  // namespace meridian::drill
