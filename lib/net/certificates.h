#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"

// The functions of a small certificate authority (RFC 5280): keys, requests and certificates, all as PEM
// text, so that OpenSSL stays inside lib/net. Pure functions except for random numbers; any thread. Keys use
// the curve P-256, signatures are ECDSA with SHA-256. Texts longer than kMostPemBytes are refused. Errors
// never contain key material.
namespace meridian {

inline constexpr std::size_t kMaxPemBytes = 64 * 1024;
inline constexpr std::size_t kMaxCsrBytes = 8 * 1024;
inline constexpr std::size_t kMaxCertificatesInChain = 16;

// A new private key (PKCS #8, PEM).
[[nodiscard]] Result<std::string> make_private_key();

// A certificate signing request (PKCS #10, RFC 2986) for that key, with a common name and nothing else.
[[nodiscard]] Result<std::string> make_certificate_request(std::string_view key,
                                                           std::string_view common_name);

// The parts of a request that are used. The signer decides everything else.
struct CertificateRequest {
  std::string common_name;
  std::string public_key;  // SHA-256 of the SubjectPublicKeyInfo, in hex
};
// Accepts exactly one request and nothing after it, signed by its own key, which is ECDSA on P-256 or P-384,
// Ed25519, or RSA of 2048 to 4096 bits. Requested attributes and extensions are ignored.
[[nodiscard]] Result<CertificateRequest> read_certificate_request(std::string_view request);

struct CertificateInfo {
  std::string common_name;
  std::string serial;              // hex, small letters, without leading zeros
  std::string fingerprint;         // SHA-256 of the whole certificate, in hex
  std::string public_key;          // as CertificateRequest's
  std::int64_t not_before_ms = 0;  // since the Unix epoch
  std::int64_t not_after_ms = 0;
  bool is_ca = false;
  std::vector<std::string> names;  // DNS names and addresses that it is for
};
// The first certificate of a PEM text.
[[nodiscard]] Result<CertificateInfo> read_certificate(std::string_view pem);
// Splits a chain into its certificates, each as a PEM text; at most kMostCertificatesInChain.
[[nodiscard]] Result<std::vector<std::string>> split_certificates(std::string_view pem);

// A certificate authority. Everyone who has `key` can sign for it.
struct SigningCa {
  std::string key;          // PEM
  std::string certificate;  // PEM
};
struct ValidityPeriod {
  std::int64_t not_before_ms = 0;
  std::int64_t not_after_ms = 0;
};
// Creates a new, self-signed authority.
[[nodiscard]] Result<SigningCa> make_self_signed_ca(std::string_view common_name,
                                                    const ValidityPeriod& validity);
// Returns the certificate of `subject` (same name and key) signed by another authority. Clients that trust
// the other authority then trust certificates of `subject`.
[[nodiscard]] Result<std::string> cross_sign(const SigningCa& signer, std::string_view authority);

struct CertificateProfile {
  std::string common_name;
  std::vector<std::string> names;  // DNS names, and addresses without a port
  ValidityPeriod validity;         // cut to the authority's own
  bool for_servers = true;         // extendedKeyUsage; at least one of the two
  bool for_clients = true;
};
// Signs a request. Only the public key is taken from the request. The serial number is random (159 bits).
[[nodiscard]] Result<std::string> sign_certificate(const SigningCa& authority, std::string_view request,
                                                   const CertificateProfile& purpose);

// Whether `certificate` is signed by one of `authorities` (PEM, one behind the other), directly or through
// those in `between`, and is valid at that time.
[[nodiscard]] Result<void> verify_certificate(std::string_view certificate, std::string_view intermediates,
                                              std::string_view authorities, std::int64_t at_ms);

// "sha256:AB:CD...", with or without colons and in any case, as 64 small hex digits.
[[nodiscard]] Result<std::string> parse_fingerprint(std::string_view text);

}  // namespace meridian
