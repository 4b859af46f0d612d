#pragma once

#include <optional>
#include <string>
#include <vector>

#include "config/secret_references.h"
#include "control-plane/api/problem.h"
#include "control-plane/log/cluster_state.h"

// Checks between the secrets and the configuration versions that refer to them.
namespace meridian::control {

// Returns an error response that names each reference to a secret that is missing or unfit for its place;
// otherwise nullopt.
std::optional<ApiResponse> check_secret_references(const config::FleetConfig& document,
                                                   const SecretState& secrets);
// Like check_secret_references(), for a version that a rollback is to restore. Parses the version only if a
// secret was removed after it.
std::optional<ApiResponse> check_secrets_of_version(const ConfigVersion& version, const SecretState& secrets);

struct SecretUse {
  std::uint64_t version = 0;
  config::SecretReference reference;
};
// Returns the references to `name` in the versions that edges run: the stable one, and one that is being
// rolled out. Parses them, which may take a second each.
std::vector<SecretUse> find_secret_uses(const std::string& name, const ConfigHistory& history);
// Returns a description such as "version 3 uses it at sites[0].upstream.tls.key (site shop)".
std::string describe_secret_use(const SecretUse& use);

}  // namespace meridian::control
