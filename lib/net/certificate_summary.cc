#include "lib/net/certificate_summary.h"

#include <openssl/err.h>

#include <algorithm>
#include <limits>
#include <optional>

#include "lib/net/x509.h"

namespace meridian {
namespace {

// One DER (X.690) tag-length-value element.
struct DerValue {
  std::string_view whole;
  std::string_view content;
  int tag = 0;
  bool is_tagged = false;  // true if the tag is context-specific
};

const unsigned char* der_bytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

// Parses the consecutive DER values in `text`. Returns an empty list if any is malformed.
std::vector<DerValue> der_values(std::string_view text) {
  constexpr int kBrokenOrIndefinite = 0x81;
  std::vector<DerValue> values;
  while (!text.empty()) {
    const unsigned char* at = der_bytes(text);
    long length = 0;
    int tag = 0, kind = 0;
    if ((ASN1_get_object(&at, &length, &tag, &kind, static_cast<long>(text.size())) & kBrokenOrIndefinite) !=
        0)
      return {};
    const auto head = static_cast<std::size_t>(at - der_bytes(text));
    const std::string_view whole = text.substr(0, head + static_cast<std::size_t>(length));
    values.push_back({whole, whole.substr(head), tag, kind == V_ASN1_CONTEXT_SPECIFIC});
    text.remove_prefix(whole.size());
  }
  return values;
}

// Returns the members of the first DER value in `text`.
std::vector<DerValue> der_members(std::string_view text) {
  const std::vector<DerValue> outer = der_values(text);
  return outer.empty() ? outer : der_values(outer.front().content);
}

std::optional<std::int64_t> der_time_ms(const DerValue& value) {
  const unsigned char* at = der_bytes(value.whole);
  ASN1_TIME* const time = d2i_ASN1_TIME(nullptr, &at, static_cast<long>(value.whole.size()));
  if (time == nullptr) return std::nullopt;
  const std::int64_t ms = asn1_time_to_unix_ms(time);
  ASN1_TIME_free(time);
  return ms;
}

// Returns the DNS names in subjectAltName (RFC 5280 section 4.2.1.6), or nullopt if the extension is absent.
std::optional<std::vector<std::string>> der_dns_names(std::string_view extensions) {
  constexpr std::string_view kAlternativeNames = "\x55\x1d\x11";
  for (const DerValue& extension : der_members(extensions)) {
    const std::vector<DerValue> parts = der_values(extension.content);
    if (parts.size() < 2 || parts.front().content != kAlternativeNames) continue;
    std::vector<std::string> names;
    for (const DerValue& name : der_members(parts.back().content)) {
      if (name.is_tagged && name.tag == GEN_DNS) names.emplace_back(name.content);
    }
    return names;
  }
  return std::nullopt;
}

std::vector<std::string> der_common_name(const DerValue& subject) {
  const unsigned char* at = der_bytes(subject.whole);
  X509_NAME* const name = d2i_X509_NAME(nullptr, &at, static_cast<long>(subject.whole.size()));
  std::string common = name == nullptr ? std::string() : subject_common_name(name);
  X509_NAME_free(name);
  if (common.empty()) return {};
  return {std::move(common)};
}

// Adds one DER certificate (RFC 5280 section 4.1) to the summary. Returns false if it is malformed.
bool add_to_summary(std::string_view der, bool is_first, CertificateSummary& to) {
  constexpr std::size_t kValidity = 3, kSubject = 4;
  constexpr int kExtensionsTag = 3;
  const std::vector<DerValue> certificate = der_members(der);
  if (certificate.empty()) return false;
  std::vector<DerValue> fields = der_values(certificate.front().content);
  // Skip the optional version field.
  if (!fields.empty() && fields.front().is_tagged) fields.erase(fields.begin());
  if (fields.size() <= kSubject) return false;
  const std::vector<DerValue> times = der_values(fields[kValidity].content);
  if (times.size() != 2) return false;
  const std::optional<std::int64_t> from_ms = der_time_ms(times[0]), until_ms = der_time_ms(times[1]);
  if (!from_ms || !until_ms) return false;
  to.validity.not_before_ms = std::max(to.validity.not_before_ms, *from_ms);
  to.validity.not_after_ms = std::min(to.validity.not_after_ms, *until_ms);
  if (!is_first) return true;
  std::optional<std::vector<std::string>> names;
  if (fields.back().is_tagged && fields.back().tag == kExtensionsTag)
    names = der_dns_names(fields.back().content);
  to.names = names ? *std::move(names) : der_common_name(fields[kSubject]);
  for (std::string& name : to.names) name = to_ascii_lower(name);
  return true;
}

// Decodes the body of a PEM block. Returns "" if it is not valid base64.
std::string decode_pem_body(std::string_view lines) {
  const std::unique_ptr<EVP_ENCODE_CTX, decltype(&EVP_ENCODE_CTX_free)> decoder(EVP_ENCODE_CTX_new(),
                                                                                EVP_ENCODE_CTX_free);
  if (decoder == nullptr) return {};
  std::string der(lines.size() + 3, '\0');
  auto* const to = reinterpret_cast<unsigned char*>(der.data());
  int size = 0, rest = 0;
  EVP_DecodeInit(decoder.get());
  if (EVP_DecodeUpdate(decoder.get(), to, &size, der_bytes(lines), static_cast<int>(lines.size())) < 0 ||
      EVP_DecodeFinal(decoder.get(), to + size, &rest) != 1)
    return {};
  der.resize(static_cast<std::size_t>(size) + static_cast<std::size_t>(rest));
  return der;
}

}  // namespace

Result<CertificateSummary> summarize_certificates(std::string_view pem) {
  constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE-----", kEnd = "-----END CERTIFICATE-----";
  if (pem.size() > kMaxPemBytes) return make_certificate_error("the certificates are longer than allowed");
  CertificateSummary summary;
  summary.validity.not_after_ms = std::numeric_limits<std::int64_t>::max();
  bool is_first = true;
  for (std::size_t begin = pem.find(kBegin); begin != std::string_view::npos; begin = pem.find(kBegin)) {
    pem.remove_prefix(begin + kBegin.size());
    const std::size_t end = pem.find(kEnd);
    if (end == std::string_view::npos ||
        !add_to_summary(decode_pem_body(pem.substr(0, end)), is_first, summary))
      return make_certificate_error("a certificate cannot be read");
    is_first = false;
  }
  if (is_first) return make_certificate_error("the text has no certificate");
  ERR_clear_error();
  return summary;
}

}  // namespace meridian
