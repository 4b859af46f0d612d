#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string_view>

namespace meridian::edge {

// The steps of a request; see steps.def. A step returns the next one, or kWait to suspend the request.
enum class Step : std::uint8_t {
#define STEP(enumerator, ...) enumerator,
#include "edge/request/steps.def"
#undef STEP
  kWait,
};

struct StepInfo {
  std::string_view name;
  std::string_view description;
  std::uint32_t successors = 0;  // bit set of the steps that may follow this step
};

namespace step_table {

using enum Step;
static_assert(static_cast<unsigned>(kWait) < 32);

constexpr std::uint32_t make_step_bit_set(std::initializer_list<Step> steps) {
  std::uint32_t bits = 0;
  for (const Step step : steps) bits |= 1U << static_cast<unsigned>(step);
  return bits;
}

inline constexpr StepInfo kRows[] = {
#define STEP(enumerator, name, description, ...) {name, description, make_step_bit_set({__VA_ARGS__})},
#include "edge/request/steps.def"
#undef STEP
};

}  // namespace step_table

constexpr const StepInfo& step_info(Step step) { return step_table::kRows[static_cast<std::size_t>(step)]; }

constexpr bool is_valid_step_transition(Step from, Step to) {
  return (step_info(from).successors >> static_cast<unsigned>(to) & 1U) != 0;
}

// Interface through which a component resumes its suspended request after an event.
class StepRunner {
 public:
  // Resumes the request at `step`; does nothing for kWait. If called from inside a running step, `step` runs
  // only if that step returns kWait, and is discarded otherwise.
  virtual void resume(Step step) = 0;

 protected:
  ~StepRunner() = default;
};

}  // namespace meridian::edge
