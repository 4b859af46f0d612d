#include "edge/problems/origin_fault.h"

#include <cstdint>

namespace meridian::edge {
namespace {

// Returns the text after the first `marker`, or nullopt if there is none.
std::optional<std::string> error_text_after(std::string_view text, std::string_view marker) {
  const std::size_t at = text.find(marker);
  if (at == std::string_view::npos) return std::nullopt;
  return std::string(text.substr(at + marker.size()));
}

// `reason` is OpenSSL's verification error, to which TlsStream has added the date.
std::string origin_certificate_cause(const std::string& reason, std::string_view server_name) {
  const std::string subject = "the origin's certificate ";
  if (const auto date = error_text_after(reason, "certificate has expired"))
    return subject + "expired" + *date;
  if (const auto date = error_text_after(reason, "not yet valid"))
    return subject + "is not yet valid" + *date;
  if (reason == "hostname mismatch" || reason == "IP address mismatch")
    return subject + "is not for the name " + std::string(server_name);
  if (error_text_after(reason, "issuer") || error_text_after(reason, "signed certificate") ||
      error_text_after(reason, "first certificate"))
    return subject + "has an unknown issuer (" + reason + ")";
  return subject + "was rejected: " + reason;
}

}  // namespace

OriginFault classify_connect_failure(const Error& error, std::string_view server_name) {
  using Kind = wire::ProblemKind;
  const std::string& text = error.context;
  if (error.code == ErrorCode::kUnresolved) return {Kind::kOriginNotResolved, text};
  if (error.code == ErrorCode::kTls) {
    if (const auto reason = error_text_after(text, "certificate verify failed: "))
      return {Kind::kOriginCertificateInvalid, origin_certificate_cause(*reason, server_name)};
    return {Kind::kOriginUnreachable,
            "the TLS handshake with the origin fails: " + error_text_after(text, " failed: ").value_or(text)};
  }
  if (error.code == ErrorCode::kTimeout) {
    if (error_text_after(text, "not resolved"))
      return {Kind::kOriginNotResolved, "the name servers do not answer for the origin's name"};
    return {Kind::kOriginUnreachable, "connections to the origin time out"};
  }
  if (error.code == ErrorCode::kRefused)
    return {Kind::kOriginUnreachable,
            error.retryable ? "the origin refuses connections" : "the origin " + text};
  return {Kind::kOriginUnreachable,
          "connections to the origin fail: " + error_text_after(text, ": ").value_or(text)};
}

std::optional<OriginFault> diagnose_connect_failures(
    const upstream::TargetEvidence::ConnectFailures& failures, std::string_view server_name) {
  constexpr std::int64_t kMinSpanMs = 3000;
  if (failures.count < 2) return std::nullopt;
  OriginFault fault = classify_connect_failure(failures.last_error, server_name);
  // An invalid certificate does not repair itself.
  if (fault.kind != wire::ProblemKind::kOriginCertificateInvalid &&
      failures.last_ms - failures.first_ms < kMinSpanMs)
    return std::nullopt;
  return fault;
}

}  // namespace meridian::edge
