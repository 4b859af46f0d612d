#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace meridian {

// Bounds the work that a configuration can cause (docs/operate/budgets.md). Work is counted in units that
// depend only on the input, so all machines decide alike. A unit stands for about a nanosecond at worst.
//
// Code that multiplies its inputs calls spend_work() first, and gives up with any result if that fails. The
// owner of the budget must therefore discard all results once is_exceeded() is true. Used on one thread.
class WorkBudget {
 public:
  // Makes a budget the thread's current one. With nullptr, work is not counted.
  class Scope {
   public:
    explicit Scope(WorkBudget* budget) : outer_(std::exchange(current(), budget)) {}
    ~Scope() { current() = outer_; }
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;

   private:
    WorkBudget* outer_;
  };

  explicit WorkBudget(std::uint64_t limit) : limit_(limit) {}

  static WorkBudget*& current() {
    static constinit thread_local WorkBudget* budget = nullptr;
    return budget;
  }
  // Returns the result of `work`, which spends from this budget.
  template <class Work>
  auto run(const Work& work) {
    const Scope scope(this);
    return work();
  }

  // `activity` is a string literal such as "matching patterns". Returns false if the budget is exceeded.
  [[gnu::always_inline]] bool spend(std::uint64_t units, const char* activity) {
    if (is_exceeded()) return false;
    if (units > limit_ - spent_) return exceed(activity);
    spent_ += units;
    return true;
  }
  // Records the key or rule that was being processed, unless one is recorded already.
  void set_place(std::string_view place);
  void reset() { spent_ = 0, activity_ = nullptr; }

  bool is_exceeded() const { return activity_ != nullptr; }
  std::uint64_t spent() const { return spent_; }
  const std::string& place() const { return place_; }
  // Returns a sentence about an exceeded budget. `owner` is a phrase such as "a request".
  std::string describe(std::string_view owner) const;

 private:
  [[gnu::cold]] bool exceed(const char* activity);

  std::uint64_t limit_;
  std::uint64_t spent_ = 0;
  const char* activity_ = nullptr;
  std::string place_;
};

// The price of a byte that a template or a message produces, by which a budget also bounds memory.
inline constexpr std::uint64_t kWorkPerOutputByte = 64;

// Spends from the current budget, if there is one. Returns false if it is exceeded.
[[gnu::always_inline]] inline bool spend_work(std::uint64_t units, const char* activity) {
  return WorkBudget::current() == nullptr || WorkBudget::current()->spend(units, activity);
}
inline bool is_over_budget() {
  return WorkBudget::current() != nullptr && WorkBudget::current()->is_exceeded();
}
// Like is_over_budget(), and records the place if so.
inline bool is_over_budget_at(std::string_view place) {
  if (!is_over_budget()) return false;
  WorkBudget::current()->set_place(place);
  return true;
}

}  // namespace meridian
