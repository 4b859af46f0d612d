#include "lib/wire/managed_certificate.h"

#include <algorithm>

#include "lib/wire/json_object_reader.h"

namespace meridian::wire {
namespace {

// Maximum host name length; leaves 10 bytes of a file name for the extension.
constexpr std::size_t kMaxHostNameBytes = 245;
constexpr std::size_t kMaxPausedCas = 8;

bool is_certified_label(std::string_view label) {
  return !label.empty() && label.size() <= 63 && label.front() != '-' && label.back() != '-' &&
         label.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string_view::npos;
}

// Reads an optional nested object, and reports its errors through `fields`.
template <class Read>
void read_certificate_part(JsonObjectReader& fields, std::string_view name, bool allows_unknown, Read read) {
  const Json* const object = fields.has_member(name) ? fields.read_object(name) : nullptr;
  if (object == nullptr) return;
  JsonObjectReader part(*object, "");
  if (allows_unknown) part.allow_unknown();
  read(part, *object);
  if (const auto finished = part.finish_validation(); !finished)
    fields.report_invalid(name, finished.error().context);
}

bool has_certifiable_syntax(std::string_view name) {
  if (name.size() > kMaxHostNameBytes) return false;
  if (name.starts_with("*.")) name.remove_prefix(2);
  std::size_t dot = name.find('.');
  if (dot == std::string_view::npos) return false;
  for (; dot != std::string_view::npos; dot = name.find('.')) {
    if (!is_certified_label(name.substr(0, dot))) return false;
    name.remove_prefix(dot + 1);
  }
  return is_certified_label(name) && name.front() >= 'a';
}

bool has_private_suffix(std::string_view name) {
  return name.ends_with(".internal") || name.ends_with(".local") || name.ends_with(".home.arpa");
}

}  // namespace

bool is_publicly_certifiable(std::string_view name) {
  return is_certifiable(name) && !has_private_suffix(name);
}

bool is_certifiable(std::string_view name) {
  const bool is_reserved =
      name.ends_with(".localhost") || name.ends_with(".invalid") || name.ends_with(".arpa");
  return has_certifiable_syntax(name) && (!is_reserved || has_private_suffix(name));
}

void write_members(const ManagedCertificate& certificate, JsonWriter& to) {
  to.key("name").string(certificate.name).key("on_demand").boolean(certificate.is_on_demand);
  to.key("prefers_tls").boolean(certificate.prefers_tls).key("since_ms").integer(certificate.since_ms);
  to.key("authority").string(certificate.ca_url);
  to.key("not_before_ms").integer(certificate.not_before_ms);
  to.key("not_after_ms").integer(certificate.not_after_ms);
  to.key("obtained_ms").integer(certificate.obtained_ms).key("renew_ms").integer(certificate.renew_ms);
  to.key("failures").number(certificate.failures).key("retry_ms").integer(certificate.retry_ms);
  to.key("error").string(certificate.error).key("paused").begin_object();
  for (const auto& [authority, until_ms] : certificate.paused_cas) to.key(authority).integer(until_ms);
  const ManagedCertificate::Order& order = certificate.order;
  to.end_object().key("order").begin_object().key("url").string(order.url);
  to.key("authority").string(order.ca_url).key("challenge").string(order.challenge);
  to.key("interruptions").number(order.interruptions).end_object();
  to.key("chain").string(certificate.chain).key("keys").begin_object();
  to.key("certificate").string(certificate.key).key("order").string(order.key).end_object();
}

Result<ManagedCertificate> parse_managed_certificate(const Json& json, bool allows_unknown) {
  JsonObjectReader fields(json, "");
  if (allows_unknown) fields.allow_unknown();
  ManagedCertificate read;
  read.name = fields.read_string("name", 1, kMaxHostNameBytes);
  if (fields.ok() && !is_certifiable(read.name)) fields.report_invalid("name", "cannot have a certificate");
  read.is_on_demand = fields.read_bool("on_demand");
  read.prefers_tls = fields.read_bool("prefers_tls");
  read.since_ms = fields.read_time_ms("since_ms");
  read.ca_url = fields.read_string("authority", 0, kMaxAcmeTextBytes);
  read.not_before_ms = fields.read_time_ms("not_before_ms");
  read.not_after_ms = fields.read_time_ms("not_after_ms");
  read.obtained_ms = fields.read_time_ms("obtained_ms");
  read.renew_ms = fields.read_time_ms("renew_ms");
  read.failures = fields.read_number("failures");
  read.retry_ms = fields.read_time_ms("retry_ms");
  read.error = fields.read_string("error", 0, kMaxAcmeTextBytes);
  read.chain = fields.read_string("chain", 0, kMaxChainBytes);
  read_certificate_part(fields, "paused", false, [&read](JsonObjectReader& part, const Json& object) {
    for (const std::string& authority : object.member_names())
      read.paused_cas[authority] = part.read_time_ms(authority);
  });
  if (read.paused_cas.size() > kMaxPausedCas) fields.report_invalid("paused", "has too many members");
  read_certificate_part(fields, "order", allows_unknown, [&read](JsonObjectReader& part, const Json&) {
    read.order.url = part.read_string("url", 0, kMaxAcmeTextBytes);
    read.order.ca_url = part.read_string("authority", 0, kMaxAcmeTextBytes);
    read.order.challenge = part.read_string("challenge", 0, kMaxAcmeTextBytes);
    read.order.interruptions = part.read_number("interruptions");
  });
  read_certificate_part(fields, "keys", allows_unknown, [&read](JsonObjectReader& part, const Json&) {
    read.key = part.read_string("certificate", 0, kMaxAcmeTextBytes);
    read.order.key = part.read_string("order", 0, kMaxAcmeTextBytes);
  });
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return read;
}

std::string_view certificate_state_name(const ManagedCertificate& certificate, std::int64_t now_ms) {
  if (certificate.chain.empty()) return "missing";
  const std::int64_t life_ms = certificate.not_after_ms - certificate.not_before_ms;
  if (certificate.not_after_ms - now_ms < life_ms / 6) return "ending";
  return certificate.error.empty() ? "valid" : "failing";
}

void write_certificate_status(const ManagedCertificate& certificate, std::int64_t next_ms,
                              std::int64_t now_ms, JsonWriter& to) {
  to.begin_object()
      .key("host")
      .string(certificate.name)
      .key("state")
      .string(certificate_state_name(certificate, now_ms));
  to.key("on_demand")
      .boolean(certificate.is_on_demand)
      .key("ordering")
      .boolean(!certificate.order.url.empty());
  if (!certificate.chain.empty())
    to.key("authority").string(certificate.ca_url).key("until_ms").integer(certificate.not_after_ms);
  to.key("renew_ms").integer(std::max(next_ms, now_ms));
  if (!certificate.error.empty()) to.key("error").string(certificate.error);
  to.end_object();
}

}  // namespace meridian::wire
