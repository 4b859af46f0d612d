#include <cstdlib>

#include "control-plane/cli/drill/diagnosis.h"
#include "control-plane/cli/drill/fleet_calls.h"
#include "lib/wire/json_object_reader.h"

namespace meridian::drill {

void write(const FailureCause& cause, wire::JsonWriter& to) {
  to.begin_object().key("label").string(cause.label).key("why").string(cause.why);
  to.key("setting").string(cause.setting).key("fix").string(cause.fix);
  to.key("flaw").boolean(cause.is_flaw).end_object();
}

void write(const Diagnosis& diagnosis, wire::JsonWriter& to) {
  const FaultEvidence& seen = diagnosis.evidence;
  to.begin_object().key("had_clients").boolean(seen.had_clients);
  to.key("hurt_share").raw(std::to_string(seen.hurt_share)).key("hurt_us").integer(seen.hurt_us);
  to.key("recovered").boolean(seen.has_recovered).key("ignoring_ttl_us").integer(seen.stale_hurt_us);
  to.key("fault_us").integer(seen.fault_us).key("limit_us").integer(seen.limit_us);
  to.key("causes").begin_array();
  for (const FailureCause& cause : diagnosis.causes) write(cause, to);
  to.end_array().end_object();
}

std::optional<Diagnosis> parse_diagnosis(const wire::Json& json) {
  wire::JsonObjectReader fields(json, "");
  const auto time_us = [&](std::string_view name) {
    return static_cast<std::int64_t>(fields.number(name, INT64_MAX));
  };
  Diagnosis diagnosis;
  FaultEvidence& seen = diagnosis.evidence;
  seen.had_clients = fields.boolean("had_clients");
  seen.has_recovered = fields.boolean("recovered");
  seen.hurt_share = std::strtod(json_field_text(&json, "hurt_share").c_str(), nullptr);
  seen.hurt_us = time_us("hurt_us");
  seen.stale_hurt_us = time_us("ignoring_ttl_us");
  seen.fault_us = time_us("fault_us");
  seen.limit_us = time_us("limit_us");
  if (!fields.ok()) return std::nullopt;
  for (const wire::Json& cause : json_array_items(&json, "causes")) {
    const wire::Json* const flaw = cause.find("flaw");
    diagnosis.causes.push_back({json_field_text(&cause, "label"), json_field_text(&cause, "why"),
                                json_field_text(&cause, "setting"), json_field_text(&cause, "fix"),
                                flaw != nullptr && flaw->as_bool()});
  }
  return diagnosis;
}

}  // namespace meridian::drill
