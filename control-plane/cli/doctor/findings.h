#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace meridian::doctor {

enum class Level : std::uint8_t {
  kWrong,    // somebody has to act
  kWarning,  // works now, but perhaps not for long
  kUnknown,  // could not be checked
};

struct Finding {
  Level level = Level::kWrong;
  std::string check = {};  // the name of the check that has found it
  std::string where = {};  // a configuration file, or a part of the fleet
  std::string what = {};
  std::string means = {};  // the consequence
  std::string next = {};   // the remedy
};

// The results of the checks so far.
class Findings {
 public:
  // The next findings come from this check of this file, or of this part of the fleet.
  void begin(std::string_view check, std::string_view where) { check_ = check, where_ = where; }

  void wrong(std::string what, std::string means, std::string next) {
    add(Level::kWrong, std::move(what), std::move(means), std::move(next));
  }
  void warn(std::string what, std::string means, std::string next) {
    add(Level::kWarning, std::move(what), std::move(means), std::move(next));
  }
  // `why` it could not be checked.
  void unknown(std::string why) { add(Level::kUnknown, std::move(why), {}, {}); }

  const std::vector<Finding>& all() const { return all_; }
  std::size_t count(Level level) const {
    std::size_t count = 0;
    for (const Finding& each : all_) count += each.level == level ? 1 : 0;
    return count;
  }

 private:
  void add(Level level, std::string what, std::string means, std::string next) {
    all_.push_back({level, check_, where_, std::move(what), std::move(means), std::move(next)});
  }

  std::string check_, where_;
  std::vector<Finding> all_;
};

// "a, b and 30 more".
std::string some_of(const std::vector<std::string>& names);

// The findings for people: what is wrong first, then warnings, then, if `is_verbose`, what could not be
// checked. Empty: nothing is to be told.
std::string to_text(const Findings& findings, bool is_verbose);
// All of them in one line. `examined`: what was looked at.
std::string summary(const Findings& findings, const std::vector<std::string>& examined, bool is_verbose);
// Everything, for programs.
std::string to_json(const Findings& findings, const std::vector<std::string>& examined);

}  // namespace meridian::doctor
