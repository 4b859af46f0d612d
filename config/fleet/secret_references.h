#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/load/diagnostics.h"
#include "config/schema/fleet_config.h"

// References to the fleet's secrets, written `{ secret: NAME }` in place of a file or of a request header's
// value. The parser leaves a placeholder, and only an edge replaces it. Releases without secrets refuse a
// mapping in these places, so they never use a reference as text.
namespace meridian::config {

// Returns the text that stands for a secret in a parsed configuration: "{ secret: NAME }".
std::string secret_placeholder(std::string_view name);
// Returns the name in a placeholder, or "" if `text` is not a placeholder.
std::string_view secret_of_placeholder(std::string_view text);

// Returns the value of a secret, or nullopt if it is unavailable.
using SecretLookup = std::function<std::optional<std::string>(const std::string& name)>;

struct SecretReference {
  enum class Use : std::uint8_t {
    kUnknown,
    kHeader,
    kExternalAccountKey,
    kPasswordFile,
    kKeyFile,
    kCertificate,
    kPrivateKey,
    kServerCa,
    kClientCa,
    kRevocationList,
    kBucketCredentials,
  };
  std::string name;
  Use use = Use::kUnknown;
  std::string path;  // such as "sites[2].request_headers.Authorization"
  std::string site;  // the site's name; empty outside sites
  // The placeholder or file that belongs to this value: a certificate's key, a key's certificate, or the CAs
  // of a revocation list. May be empty.
  std::string partner = {};
};
// Returns all references. One in `site_defaults` is listed for each site that inherits it.
std::vector<SecretReference> find_secret_references(const FleetConfig& fleet);
// Returns true if the site or one of its rules has a reference that is not resolved, or a header value from a
// secret.
bool refers_to_secrets(const SiteConfig& site);
// Returns false if the text of a fleet configuration has no reference. Much quicker than parsing.
bool may_refer_to_secrets(std::string_view text);
// Returns the error message for a reference to a secret that the control plane does not have.
std::string describe_missing_secret(const SecretReference& reference);

// Returns the folder in which an edge keeps the secrets, or "" if it has no `control`.
std::string secrets_folder(const EdgeConfig& config);
inline constexpr std::string_view kSecretFileSuffix = ".secret";
std::string secret_file(const std::string& folder, std::string_view name);

// Replaces each placeholder of the sites and certificates by the secret's file in `folder`, or for a header
// by that file's content. A secret that is missing or unfit is an error, and keeps its placeholder.
void resolve_secrets(FleetConfig& fleet, const std::string& folder, Diagnostics& problems);

}  // namespace meridian::config
