#include "control-plane/drill/analysis/record.h"

namespace meridian::drill {

std::string_view name_of(ClientKind kind) {
  constexpr std::array<std::string_view, kClientKinds.size()> kNames = {"new", "kept", "old"};
  return kNames[static_cast<std::size_t>(kind)];
}

std::string_view describe(ClientKind kind) {
  constexpr std::array<std::string_view, kClientKinds.size()> kTexts = {"new connections", "kept connections",
                                                                        "old DNS answers"};
  return kTexts[static_cast<std::size_t>(kind)];
}

std::string_view name_of(RequestOutcome end) {
  constexpr std::array<std::string_view, kRequestOutcomes.size()> kNames = {
      "good", "no address", "no connection", "no answer in time", "broken connection", "5xx", "4xx"};
  return kNames[static_cast<std::size_t>(end)];
}

std::string DrillMeasurements::describe_faults() const {
  std::string details = dimensions;
  for (const FurtherFault& further : further_faults)
    details.append(details.empty() ? "with " : " with ").append(further.text());
  return std::string(describe(fault)) + (details.empty() ? "" : " (" + details + ")");
}

}  // namespace meridian::drill
