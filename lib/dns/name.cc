#include "lib/dns/name.h"

namespace meridian::dns {
namespace {

constexpr std::size_t kMaxLabelBytes = 63;

bool is_in_label(char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_'; }

char to_lower_ascii(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + ('a' - 'A')) : c; }

Failure bad_name(std::string_view text, std::string_view why) {
  return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
              "\"" + std::string(text) + "\" is not a domain name: " + std::string(why));
}

}  // namespace

Result<DomainName> DomainName::parse(std::string_view text) {
  DomainName name;
  if (text == ".") return name;
  std::string_view rest = text;
  if (rest.ends_with('.')) rest.remove_suffix(1);
  name.wire_.clear();
  while (true) {
    const std::string_view label = rest.substr(0, rest.find('.'));
    if (label.empty()) return bad_name(text, "a label is empty");
    if (label.size() > kMaxLabelBytes) return bad_name(text, "a label is longer than 63 bytes");
    name.wire_ += static_cast<char>(label.size());
    for (const char c : label) {
      if (!is_in_label(to_lower_ascii(c)))
        return bad_name(text, "allowed are letters, digits, \"-\" and \"_\"");
      name.wire_ += to_lower_ascii(c);
    }
    if (label.size() == rest.size()) break;
    rest.remove_prefix(label.size() + 1);
  }
  name.wire_ += '\0';
  if (name.wire_.size() > kMaxNameBytes) return bad_name(text, "the name is longer than 253 bytes");
  return name;
}

Result<DomainName> DomainName::parse(std::string_view text, const DomainName& origin) {
  if (text == "@") return origin;
  Result<DomainName> name = parse(text);
  if (!name || text.ends_with('.')) return name;
  name->wire_.pop_back();
  name->wire_ += origin.wire_;
  if (name->wire_.size() > kMaxNameBytes)
    return bad_name(text, "together with the zone's name it is longer than 253 bytes");
  return name;
}

Result<DomainName> DomainName::parse_owner_name(std::string_view text, const DomainName& origin) {
  if (text != "*" && !text.starts_with("*.")) return parse(text, origin);
  // Replace "*" with a letter, so that the label passes the character check.
  Result<DomainName> name = parse(std::string("x").append(text.substr(1)), origin);
  if (!name) return bad_name(text, "\"*.\" must be followed by a valid name");
  name->wire_[1] = '*';
  return name;
}

std::string DomainName::to_string() const {
  if (is_root()) return ".";
  std::string text;
  for (std::size_t at = 0; wire_[at] != 0;) {
    const std::size_t size = static_cast<unsigned char>(wire_[at]);
    if (at > 0) text += '.';
    text.append(wire_, at + 1, size);
    at += size + 1;
  }
  return text;
}

bool DomainName::is_within(const DomainName& zone) const { return dns::is_within(wire_, zone.wire_); }

DomainName DomainName::parent() const {
  DomainName above;
  above.wire_ = parent_domain(wire_);
  return above;
}

bool is_within(std::string_view name, std::string_view zone) {
  if (name.size() < zone.size() || !name.ends_with(zone)) return false;
  // The matching suffix must start at a label boundary.
  std::size_t at = 0;
  while (at < name.size() - zone.size()) at += static_cast<std::size_t>(name[at]) + 1;
  return at == name.size() - zone.size();
}

std::size_t find_name_end(std::string_view message, std::size_t at) {
  const std::size_t begin = at;
  while (at < message.size()) {
    const auto size = static_cast<unsigned char>(message[at]);
    if (size == 0) return at + 1;
    if (size >= 0xC0) return at + 2 <= message.size() ? at + 2 : std::string_view::npos;
    // Reject the obsolete label types, whose top bits are 01 or 10.
    if (size > kMaxLabelBytes) return std::string_view::npos;
    at += size + 1U;
    if (at - begin >= kMaxNameBytes) return std::string_view::npos;
  }
  return std::string_view::npos;
}

std::size_t copy_lowercase_name(std::string_view message, std::size_t at, char* to) {
  message.remove_prefix(at);
  std::size_t size = 0;
  while (size < message.size()) {
    const auto label = static_cast<unsigned char>(message[size]);
    to[size] = message[size];
    ++size;
    if (label == 0) return size;
    if (label > kMaxLabelBytes || size + label >= kMaxNameBytes || size + label > message.size()) return 0;
    for (const std::size_t end = size + label; size < end; ++size) to[size] = to_lower_ascii(message[size]);
  }
  return 0;
}

}  // namespace meridian::dns
