#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace meridian::doctor {

enum class Severity : std::uint8_t {
  kError,    // somebody has to act
  kWarning,  // works now, but perhaps not for long
  kUnknown,  // could not be checked
};

struct Finding {
  Severity level = Severity::kError;
  std::string check = {};  // the name of the check that has found it
  std::string where = {};  // a configuration file, or a part of the fleet
  std::string what = {};
  std::string consequence = {};  // the consequence
  std::string remedy = {};       // the remedy
};

// The results of the checks so far.
class Findings {
 public:
  // The next findings come from this check of this file, or of this part of the fleet.
  void begin_check(std::string_view check, std::string_view where) { check_ = check, where_ = where; }

  void add_error(std::string what, std::string consequence, std::string next) {
    add(Severity::kError, std::move(what), std::move(consequence), std::move(next));
  }
  void add_warning(std::string what, std::string consequence, std::string next) {
    add(Severity::kWarning, std::move(what), std::move(consequence), std::move(next));
  }
  // `why` it could not be checked.
  void add_inconclusive(std::string why) { add(Severity::kUnknown, std::move(why), {}, {}); }

  const std::vector<Finding>& all() const { return all_; }
  std::size_t count(Severity level) const {
    std::size_t count = 0;
    for (const Finding& each : all_) count += each.level == level ? 1 : 0;
    return count;
  }

 private:
  void add(Severity level, std::string what, std::string consequence, std::string next) {
    all_.push_back({level, check_, where_, std::move(what), std::move(consequence), std::move(next)});
  }

  std::string check_, where_;
  std::vector<Finding> all_;
};

// "a, b and 30 more".
std::string abbreviated_list(const std::vector<std::string>& names);

// The findings for people: what is wrong first, then warnings, then, if `is_verbose`, what could not be
// checked. Empty: nothing is to be told.
std::string to_text(const Findings& findings, bool is_verbose);
// All of them in one line. `examined`: what was looked at.
std::string summary_line(const Findings& findings, const std::vector<std::string>& examined, bool is_verbose);
// Everything, for programs.
std::string to_json(const Findings& findings, const std::vector<std::string>& examined);

}  // namespace meridian::doctor
