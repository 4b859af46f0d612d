#include <cstddef>

#include "docs/generate/pages.h"
#include "edge/request/step.h"

namespace meridian::docs {

std::string request_pipeline_section() {
  using edge::Step;
  constexpr auto kCount = static_cast<std::size_t>(Step::kWait);
  std::string diagram = "```mermaid\nflowchart TD\n";
  std::string table = "| step | job | may refuse |\n| --- | --- | --- |\n";
  for (std::size_t i = 0; i < kCount; ++i) {
    const auto from = static_cast<Step>(i);
    const edge::StepInfo& info = edge::step_info(from);
    std::string targets;
    for (std::size_t j = 0; j < kCount; ++j) {
      const auto to = static_cast<Step>(j);
      // Omit arrows to the error page and self-loops, which would obscure the main paths.
      if (edge::is_valid_step_transition(from, to) && to != from && to != Step::kRefuse)
        targets.append(targets.empty() ? "" : " & ").append(edge::step_info(to).name);
    }
    if (!targets.empty()) diagram.append("  ").append(info.name).append(" --> ").append(targets).append("\n");
    table.append("| `").append(info.name).append("` | ").append(info.description);
    table.append(edge::is_valid_step_transition(from, Step::kRefuse) ? " | yes |\n" : " | |\n");
  }
  return diagram + "```\n\n" + table;
}

}  // namespace meridian::docs
