#pragma once

#include <optional>
#include <string>
#include <vector>

#include "config/fleet/secret_references.h"
#include "control-plane/api/server/problem.h"
#include "control-plane/cluster/secret_cipher.h"
#include "control-plane/log/cluster_state.h"

// Checks between the secrets and the configuration versions that refer to them.
namespace meridian::control {

// Returns an error response that names each reference to a secret that is missing or unfit for its place;
// otherwise nullopt. Uses that the running versions already have are not checked again, so that an expired
// certificate blocks no other change. `cipher` is nullptr on a node without a cluster key. May take seconds.
std::optional<ApiResponse> check_secret_references(const config::FleetConfig& document,
                                                   const ClusterState& state, const SecretCipher* cipher);
// Returns true if a secret that `document` refers to is missing, or was set after the log entry `seq`.
bool has_secret_changed_since(std::uint64_t seq, const config::FleetConfig& document,
                              const SecretState& secrets);
// Returns false if the secrets of `version` are certain to be as they were when it was accepted.
bool may_have_changed_secrets(const ConfigVersion& version, const SecretState& secrets);

// Returns an error response if `value` is unfit for a use of the secret `name` in the running versions, or
// leaves one of their hosts without a certificate; otherwise nullopt. May take seconds.
std::optional<ApiResponse> check_new_secret_value(const std::string& name, const std::string& value,
                                                  const ClusterState& state, const SecretCipher& cipher);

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
