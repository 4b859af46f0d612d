#include "control-plane/api/secret_usage.h"

#include <utility>

#include "control-plane/api/config_change.h"

namespace meridian::control {

std::optional<ApiResponse> check_secret_references(const config::FleetConfig& document,
                                                   const SecretState& secrets) {
  config::Diagnostics problems("document");
  for (const config::SecretReference& reference : config::find_secret_references(document)) {
    const SealedSecret* const secret = secrets.find(reference.name);
    if (secret == nullptr) {
      problems.add_error(reference.path, config::describe_missing_secret(reference));
    } else if (reference.use == config::SecretReference::Use::kOneLine && !secret->is_one_line) {
      problems.add_error(reference.path, "the secret \"" + reference.name + "\" is not one line of text");
    }
  }
  if (problems.empty()) return std::nullopt;
  return problem_response(422, "unusable-secret", problems.format_errors());
}

std::optional<ApiResponse> check_secrets_of_version(const ConfigVersion& version,
                                                    const SecretState& secrets) {
  if (secrets.last_removal_seq() < version.seq || version.text == nullptr ||
      !config::may_refer_to_secrets(*version.text))
    return std::nullopt;
  return check_secret_references(parse_stored_fleet_config(&version), secrets);
}

std::vector<SecretUse> find_secret_uses(const std::string& name, const ConfigHistory& history) {
  const wire::FleetConfig& fleet = history.current_fleet_config();
  std::vector<SecretUse> uses;
  for (const wire::FleetConfigVersion* const version :
       {fleet.stable_version(), fleet.rollout() == nullptr ? nullptr : &fleet.rollout()->config_version}) {
    if (version == nullptr || !config::may_refer_to_secrets(*version->text)) continue;
    const Result<config::FleetConfig> document = config::parse_fleet_config(*version->text, "document");
    if (!document) {
      // A newer release has accepted this version. Assume a use wherever the name occurs.
      if (version->text->find(name) != std::string::npos)
        uses.push_back(
            {version->version, {name, config::SecretReference::Use::kFile, "an unknown place", ""}});
      continue;
    }
    for (config::SecretReference& reference : config::find_secret_references(*document)) {
      if (reference.name == name) uses.push_back({version->version, std::move(reference)});
    }
  }
  return uses;
}

std::string describe_secret_use(const SecretUse& use) {
  return "version " + std::to_string(use.version) + " uses it at " + use.reference.path +
         (use.reference.site.empty() ? "" : " (site " + use.reference.site + ")");
}

}  // namespace meridian::control
