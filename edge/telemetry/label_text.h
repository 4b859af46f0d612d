#pragma once

#include <cstddef>
#include <string_view>

#include "lib/stats/labels.h"
#include "lib/stats/table.h"

namespace meridian::edge {

// Returns a metric label's text, so that logs, traces and metrics use the same terms.
template <class Label>
std::string_view metric_label_text(Label label) {
  return stats::label_set_definition(stats::LabelTraits<Label>::kSet).values[static_cast<std::size_t>(label)];
}

}  // namespace meridian::edge
