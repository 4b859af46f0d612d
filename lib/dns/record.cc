#include "lib/dns/record.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <map>

#include "lib/base/digest.h"
#include "lib/dns/ip_bytes.h"
#include "lib/net/address.h"

namespace meridian::dns {
namespace {

constexpr std::size_t kMaxStringBytes = 255;
constexpr std::size_t kMaxTextBytes = 4096;
// SOA refresh, retry and expire timers: one day, one hour and two weeks. Only secondary servers use them, and
// this zone has none.
constexpr std::uint32_t kRefresh_s = 86'400;
constexpr std::uint32_t kRetry_s = 3600;
constexpr std::uint32_t kExpire_s = 1'209'600;

Failure bad_data(std::string_view why) {
  return fail(ErrorCode::kInvalid, ErrorSource::kOperator, std::string(why));
}

std::string_view next_word(std::string_view& text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
  const std::string_view word = text.substr(0, text.find_first_of(" \t"));
  text.remove_prefix(word.size());
  return word;
}

std::optional<unsigned> number_below(std::string_view text, unsigned limit) {
  unsigned value = 0;
  const char* end = text.data() + text.size();
  const auto [stopped, error] = std::from_chars(text.data(), end, value);
  if (error != std::errc() || stopped != end || value >= limit) return std::nullopt;
  return value;
}

Result<std::string> address_data(Type type, std::string_view text) {
  const Result<SocketAddress> address = SocketAddress::from_ip(text, 0);
  const int family = type == Type::kA ? AF_INET : AF_INET6;
  if (!address || address->family() != family)
    return bad_data(family == AF_INET ? "an IPv4 address is needed" : "an IPv6 address is needed");
  // Bypass IpBytes, which would convert an IPv4-mapped address to IPv4.
  if (family == AF_INET6) {
    const auto& v6 = reinterpret_cast<const sockaddr_in6*>(address->as_sockaddr())->sin6_addr;
    return std::string(reinterpret_cast<const char*>(v6.s6_addr), 16);
  }
  return std::string(IpBytes::from_sockaddr(address->as_sockaddr()).view());
}

Result<std::string> name_data(std::string_view text, const DomainName& origin) {
  const Result<DomainName> name = DomainName::parse(text, origin);
  if (!name) return Failure(name.error());
  return std::string(name->wire_format());
}

// Returns the number of 16-bit fields before the target name, or nullopt for a type without a target.
std::optional<std::size_t> numbers_before_target(Type type) {
  if (type == Type::kCname || type == Type::kNs) return 0;
  if (type == Type::kHttps || type == Type::kMx) return 1;
  if (type == Type::kSrv) return 3;
  return std::nullopt;
}

// Parses MX or SRV data: numbers, then a host. `usage` is the error message for malformed text.
Result<std::string> host_data(Type type, std::string_view text, const DomainName& origin,
                              std::string_view usage) {
  std::string data;
  for (std::size_t left = numbers_before_target(type).value_or(0); left > 0; --left) {
    const std::optional<unsigned> number = number_below(next_word(text), 65536);
    if (!number) return bad_data(usage);
    append_u16(data, *number);
  }
  const std::string_view host = next_word(text);
  if (host.empty() || !next_word(text).empty()) return bad_data(usage);
  const Result<std::string> name = name_data(host, origin);
  if (!name) return Failure(name.error());
  return data + *name;
}

Result<std::string> text_data(std::string_view text) {
  if (text.size() > kMaxTextBytes) return bad_data("the text is longer than 4,096 bytes");
  std::string data;
  do {
    const std::string_view piece = text.substr(0, kMaxStringBytes);
    data += static_cast<char>(piece.size());
    data += piece;
    text.remove_prefix(piece.size());
  } while (!text.empty());
  return data;
}

Result<std::string> caa_data(std::string_view text) {
  const std::optional<unsigned> flags = number_below(next_word(text), 256);
  const std::string_view tag = next_word(text);
  const bool is_tag = !tag.empty() && tag.size() <= kMaxStringBytes &&
                      std::all_of(tag.begin(), tag.end(),
                                  [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); });
  text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
  if (text.size() >= 2 && text.front() == '"' && text.back() == '"') text = text.substr(1, text.size() - 2);
  if (!flags || !is_tag || text.size() > kMaxTextBytes || text.find('"') != std::string_view::npos)
    return bad_data("flags, a tag and a value are needed, such as 0 issue \"ca.example.test\"");
  std::string data;
  data += static_cast<char>(*flags);
  data += static_cast<char>(tag.size());
  return data.append(tag).append(text);
}

// The supported HTTPS record parameters (RFC 9460) and their key numbers.
constexpr std::pair<std::string_view, std::uint16_t> kServiceKeys[] = {
    {"alpn", 1}, {"no-default-alpn", 2}, {"port", 3}, {"ech", 5}};

std::optional<std::string> service_value(std::string_view key, std::string_view value) {
  std::string data;
  if (key == "no-default-alpn") return value.empty() ? std::optional(data) : std::nullopt;
  if (key == "port") {
    const std::optional<unsigned> port = number_below(value, 65536);
    if (!port) return std::nullopt;
    append_u16(data, *port);
    return data;
  }
  if (key == "ech") return value.empty() ? std::nullopt : from_base64(value);
  while (true) {
    const std::string_view protocol = value.substr(0, value.find(','));
    if (protocol.empty() || protocol.size() > kMaxStringBytes) return std::nullopt;
    data += static_cast<char>(protocol.size());
    data += protocol;
    if (protocol.size() == value.size()) return data;
    value.remove_prefix(protocol.size() + 1);
  }
}

Result<std::string> https_data(std::string_view text, const DomainName& origin) {
  const std::optional<unsigned> priority = number_below(next_word(text), 65536);
  const Result<DomainName> target = DomainName::parse(next_word(text), origin);
  if (!priority || !target)
    return bad_data("a priority and a name are needed, such as 1 . alpn=h2 (the dot: the record's own name)");
  std::map<std::uint16_t, std::string> values;
  for (std::string_view word = next_word(text); !word.empty(); word = next_word(text)) {
    const std::string_view key = word.substr(0, word.find('='));
    std::string_view value = word.substr(std::min(key.size() + 1, word.size()));
    if (value.size() >= 2 && value.front() == '"' && value.back() == '"')
      value = value.substr(1, value.size() - 2);
    const auto* known = std::find_if(std::begin(kServiceKeys), std::end(kServiceKeys),
                                     [&](const auto& each) { return each.first == key; });
    if (known == std::end(kServiceKeys)) {
      return bad_data("\"" + std::string(key) + "\" is not allowed: use alpn, no-default-alpn, port or ech");
    }
    std::optional<std::string> data = service_value(key, value);
    if (!data) return bad_data("\"" + std::string(word) + "\" has no valid value");
    if (!values.emplace(known->second, *std::move(data)).second)
      return bad_data("\"" + std::string(key) + "\" appears twice");
  }
  if (*priority == 0 && !values.empty()) return bad_data("with the priority 0 only a name is allowed");
  std::string data;
  append_u16(data, *priority);
  data += target->wire_format();
  for (const auto& [key, value] : values) {
    append_u16(data, key);
    append_u16(data, value.size());
    data += value;
  }
  return data;
}

}  // namespace

Result<std::string> parse_record_data(Type type, std::string_view text, const DomainName& origin) {
  switch (type) {
    case Type::kA:
    case Type::kAaaa:
      return address_data(type, text);
    case Type::kNs:
    case Type::kCname:
      return name_data(text, origin);
    case Type::kMx:
      return host_data(type, text, origin,
                       "a preference and a host are needed, such as 10 mail.example.test.");
    case Type::kSrv:
      return host_data(type, text, origin,
                       "priority, weight, port and host are needed, such as 0 5 5060 sip.example.test.");
    case Type::kTxt:
      return text_data(text);
    case Type::kCaa:
      return caa_data(text);
    case Type::kHttps:
      return https_data(text, origin);
    default:
      return bad_data(
          "this record type is not supported; use A, AAAA, CAA, CNAME, HTTPS, MX, NS, SRV or TXT");
  }
}

std::string_view record_target_text(Type type, std::string_view text) {
  const std::optional<std::size_t> numbers = numbers_before_target(type);
  if (!numbers) return {};
  for (std::size_t i = 0; i < *numbers; ++i) next_word(text);
  return next_word(text);
}

std::string_view record_target(const ResourceRecord& record) {
  const std::optional<std::size_t> numbers = numbers_before_target(record.type);
  if (!numbers) return {};
  const std::string_view rest = std::string_view(record.data).substr(2 * *numbers);
  return rest.substr(0, find_name_end(rest, 0));
}

std::string build_soa_data(const DomainName& first_server, const DomainName& contact, std::uint32_t serial,
                           std::uint32_t negative_ttl_s) {
  std::string data(first_server.wire_format());
  data += contact.wire_format();
  for (const std::uint32_t number : {serial, kRefresh_s, kRetry_s, kExpire_s, negative_ttl_s})
    append_u32(data, number);
  return data;
}

}  // namespace meridian::dns
