#include "edge/telemetry/request_log_formatter.h"

#include <charconv>
#include <ctime>

#include "edge/telemetry/label_text.h"
#include "lib/net/address.h"
#include "lib/wire/json.h"

namespace meridian::edge {
namespace {

void append_number(std::string& to, std::int64_t number) {
  char text[24];
  const auto end = std::to_chars(text, text + sizeof(text), number);
  to.append(text, end.ptr);
}

void append_json_member(std::string& to, std::string_view name, std::string_view value) {
  to.append(",\"").append(name).append("\":");
  wire::append_json_string(value, to);
}

void append_json_member(std::string& to, std::string_view name, std::int64_t value) {
  to.append(",\"").append(name).append("\":");
  append_number(to, value);
}

// Escapes quotes, backslashes and control characters as \xHH, like other web servers, to prevent log
// injection.
void append_combined(std::string& to, std::string_view text) {
  static constexpr char kHex[] = "0123456789ABCDEF";
  if (text.empty()) to.push_back('-');
  for (const char raw : text) {
    const auto c = static_cast<unsigned char>(raw);
    if (c < 0x20 || c >= 0x7f || c == '"' || c == '\\') {
      to.append("\\x");
      to.push_back(kHex[c >> 4U]);
      to.push_back(kHex[c & 15U]);
    } else {
      to.push_back(raw);
    }
  }
}

void append_time(std::string& to, std::int64_t wall_ms, const char* format) {
  const std::time_t seconds = wall_ms / 1000;
  std::tm parts{};
  gmtime_r(&seconds, &parts);
  char text[40];
  to.append(text, std::strftime(text, sizeof(text), format, &parts));
}

void append_json_time(std::string& to, std::int64_t wall_ms) {
  to.append("{\"time\":\"");
  append_time(to, wall_ms, "%Y-%m-%dT%H:%M:%S");
  to.push_back('.');
  const std::int64_t ms = wall_ms % 1000;
  if (ms < 100) to.push_back('0');
  if (ms < 10) to.push_back('0');
  append_number(to, ms);
  to.append("Z\"");
}

}  // namespace

std::string RequestLogFormatter::anonymized_ip(const std::string& ip) const {
  constexpr unsigned kIpv4Bits = 24;
  constexpr unsigned kIpv6Bits = 48;
  if (addresses_ == config::LogAddressMode::kWhole) return ip;
  if (addresses_ == config::LogAddressMode::kNone) return {};
  const Result<SocketAddress> address = SocketAddress::from_ip(ip, 0);
  if (!address) return {};
  return Cidr::from_address_and_prefix(*address, address->family() == AF_INET ? kIpv4Bits : kIpv6Bits)
      .base_address()
      .ip();
}

void RequestLogFormatter::append_json_client(const std::string& ip, std::string& to) const {
  if (addresses_ == config::LogAddressMode::kWhole) return append_json_member(to, "client", ip);
  if (const std::string shown = anonymized_ip(ip); !shown.empty()) append_json_member(to, "client", shown);
}

void RequestLogFormatter::append_json_edge_and_region(std::string& to) const {
  if (!edge_.empty()) append_json_member(to, "edge", edge_);
  if (!region_.empty()) append_json_member(to, "region", region_);
}

void RequestLogFormatter::append_json(const RequestRecord& record, std::string& to) const {
  const http::Exchange& exchange = record.exchange;
  const http::RequestHead& head = exchange.request();
  const RequestOutcome& outcome = record.outcome;
  std::string memory;
  append_json_time(to, record.wall_ms);
  append_json_client(record.client, to);
  if (!record.peer.empty()) append_json_member(to, "peer", record.peer);
  append_json_member(to, "site", record.site);
  append_json_member(to, "method", head.method_name);
  append_json_member(to, "scheme", head.scheme);
  append_json_member(to, "host", head.authority);
  append_json_member(to, "path", redactor_.redact(record.target(), memory));
  append_json_member(to, "protocol", http::version_name(head.version));
  append_json_member(to, "status", outcome.status);
  append_json_member(to, "bytes", static_cast<std::int64_t>(exchange.bytes_sent()));
  append_json_member(to, "duration_ms", record.duration_ms);
  append_json_member(to, "first_byte_ms", outcome.first_byte_ms(record.exchange));
  append_json_member(to, "cache", metric_label_text(outcome.cache.result()));
  append_json_member(to, "tier", metric_label_text(outcome.cache.serving_tier()));
  if (outcome.cache.miss_reason() != http::MissReason::kNone)
    append_json_member(to, "miss", http::reason_token(outcome.cache.miss_reason()));
  if (outcome.cache.origin_status() != 0)
    append_json_member(to, "origin_status", outcome.cache.origin_status());
  if (outcome.grpc) append_json_member(to, "grpc", metric_label_text(*outcome.grpc));
  if (!outcome.cache.cache_status_detail().empty())
    append_json_member(to, "detail", outcome.cache.cache_status_detail());
  if (!outcome.limit.empty()) append_json_member(to, "limit", outcome.limit);
  if (outcome.compression_limit)
    append_json_member(to, "compression_skipped", metric_label_text(*outcome.compression_limit));
  else if (outcome.compression_skipped)
    append_json_member(to, "compression_skipped", metric_label_text(*outcome.compression_skipped));
  if (!outcome.error.empty()) append_json_member(to, "error", outcome.error);
  if (!record.completed) to.append(",\"aborted\":true");
  if (!record.request_id.empty()) append_json_member(to, "request_id", record.request_id);
  if (exchange.tls() != nullptr) append_json_member(to, "tls", exchange.tls()->version);
  append_json_member(to, "referer", redactor_.redact(record.referer(), memory));
  append_json_member(to, "user_agent", head.fields.value(http::FieldId::kUserAgent));
  const upstream::PhaseDurations& phases = outcome.phases;
  if (phases.wait_us > 0) append_json_member(to, "origin_wait_us", phases.wait_us);
  if (phases.connect_us > 0) append_json_member(to, "origin_connect_us", phases.connect_us);
  if (phases.tls_us > 0) append_json_member(to, "origin_tls_us", phases.tls_us);
  if (phases.first_byte_us > 0) append_json_member(to, "origin_first_byte_us", phases.first_byte_us);
  append_json_edge_and_region(to);
  if (!record.trace_id.empty()) append_json_member(to, "trace_id", record.trace_id);
  if (record.weight > 1) append_json_member(to, "weight", record.weight);
  to.push_back('}');
}

void RequestLogFormatter::append_json(const RejectedRequestRecord& record, std::string& to) const {
  append_json_time(to, record.wall_ms);
  append_json_client(record.client, to);
  append_json_member(to, "status", record.status);
  append_json_member(to, "cache", metric_label_text(stats::CacheResult::kLocal));
  append_json_member(to, "detail", record.reason);
  append_json_member(to, "error", "the request was refused before it was read whole");
  append_json_edge_and_region(to);
  to.push_back('}');
}

SocketAddress RequestLogFormatter::anonymized_client(const SocketAddress& client) const {
  if (addresses_ == config::LogAddressMode::kWhole || !client.is_valid()) return client;
  if (addresses_ == config::LogAddressMode::kNone) return {};
  return Cidr::from_address_and_prefix(client, client.family() == AF_INET ? 24 : 48).base_address();
}

void RequestLogFormatter::append_combined_log_prefix(const std::string& ip, std::int64_t wall_ms,
                                                     std::string& to) const {
  if (addresses_ == config::LogAddressMode::kWhole && !ip.empty()) {
    to.append(ip);
  } else {
    const std::string shown = anonymized_ip(ip);
    to.append(shown.empty() ? std::string_view("-") : std::string_view(shown));
  }
  to.append(" - - [");
  append_time(to, wall_ms, "%d/%b/%Y:%H:%M:%S +0000");
  to.append("] \"");
}

void RequestLogFormatter::append_combined_log_line(const RequestRecord& record, std::string& to) const {
  const http::Exchange& exchange = record.exchange;
  const http::RequestHead& head = exchange.request();
  std::string memory;
  append_combined_log_prefix(record.client, record.wall_ms, to);
  append_combined(to, head.method_name);
  to.push_back(' ');
  append_combined(to, redactor_.redact(record.target(), memory));
  to.append(" ").append(http::version_name(head.version)).append("\" ");
  append_number(to, record.outcome.status);
  to.push_back(' ');
  append_number(to, static_cast<std::int64_t>(exchange.body_bytes_sent()));
  to.append(" \"");
  append_combined(to, redactor_.redact(record.referer(), memory));
  to.append("\" \"");
  append_combined(to, head.fields.value(http::FieldId::kUserAgent));
  to.append("\"");
}

void RequestLogFormatter::append_combined_log_line(const RejectedRequestRecord& record,
                                                   std::string& to) const {
  append_combined_log_prefix(record.client, record.wall_ms, to);
  to.append("-\" ");
  append_number(to, record.status);
  to.append(" 0 \"-\" \"-\"");
}

}  // namespace meridian::edge
