#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "config/fleet/secret_references.h"

namespace meridian::config {

// Checks whether the values of secrets are fit for the places that refer to them, with the loaders that an
// edge uses. A certificate takes about a millisecond, and equal uses are checked only once.
class SecretValueChecker {
 public:
  struct Options {
    SecretLookup find_value;
    // True on an edge, which has the files that the configuration names beside its secrets.
    bool reads_files = false;
    // If set, certificates and revocation lists must be valid at this time.
    std::optional<std::int64_t> wall_ms = {};
  };
  explicit SecretValueChecker(Options options) : options_(std::move(options)) {}

  // Returns why the value is unfit, such as "is not usable as a password file: line 1: ...", or "" if it is
  // fit. The text never quotes the value.
  const std::string& find_defect(const SecretReference& reference);

  // References with equal keys have equal results.
  using UseKey = std::tuple<SecretReference::Use, std::string, std::string>;
  static UseKey key_of(const SecretReference& reference) {
    return {reference.use, reference.name, reference.partner};
  }

 private:
  [[nodiscard]] Result<void> check_value(const SecretReference& reference, const std::string& value) const;
  [[nodiscard]] Result<void> check_tls_value(const SecretReference& reference,
                                             const std::string& value) const;

  const Options options_;
  std::map<UseKey, std::string> defects_;
};

}  // namespace meridian::config
