#include "lib/dns/query.h"

#include <algorithm>

namespace meridian::dns {
namespace {

constexpr std::uint16_t kIsResponse = 0x8000;
constexpr std::uint16_t kWantsSignatures = 0x8000;  // the DO bit of the EDNS flags
constexpr unsigned kQueryOpcode = 0;
constexpr unsigned kNotifyOpcode = 4;
constexpr unsigned kUpdateOpcode = 5;
constexpr unsigned kSubnetOption = 8;
constexpr unsigned kCookieOption = 10;
// Size of a record's fixed fields: TYPE, CLASS, TTL and RDLENGTH.
constexpr std::size_t kRecordHeadBytes = 10;

bool is_cookie_size(std::size_t size) { return size == 8 || (size >= 16 && size <= 40); }

bool read_options(std::string_view options, DnsQuery& to) {
  while (!options.empty()) {
    if (options.size() < 4) return false;
    const unsigned code = read_u16(options.data());
    const std::size_t size = read_u16(options.data() + 2);
    if (options.size() - 4 < size) return false;
    const std::string_view data = options.substr(4, size);
    if (code == kSubnetOption) {
      const std::optional<ClientSubnet> subnet = parse_client_subnet(data);
      if (!subnet || !to.subnet_option.empty()) return false;
      to.subnet_option = data;
      to.subnet = *subnet;
    } else if (code == kCookieOption) {
      if (!is_cookie_size(size)) return false;
      if (to.cookie_option.empty()) to.cookie_option = data;
    }
    options.remove_prefix(4 + size);
  }
  return true;
}

// Parses the record at offset `at` and advances `at` past it.
Rcode read_record(std::size_t& at, bool is_additional, DnsQuery& to) {
  const std::string_view message = to.message;
  const std::size_t name_end = find_name_end(message, at);
  if (name_end == std::string_view::npos || message.size() - name_end < kRecordHeadBytes)
    return Rcode::kFormErr;
  const char* head = message.data() + name_end;
  const std::size_t data = name_end + kRecordHeadBytes;
  const std::size_t size = read_u16(head + 8);
  if (message.size() - data < size) return Rcode::kFormErr;
  const bool is_root = name_end == at + 1;
  at = data + size;
  if (read_u16(head) != static_cast<unsigned>(Type::kOpt)) return Rcode::kNoError;
  if (!is_additional || !is_root || to.has_edns) return Rcode::kFormErr;
  to.has_edns = true;
  to.udp_bytes = std::max(read_u16(head + 2), to.udp_bytes);
  to.is_dnssec_ok = (read_u16(head + 6) & kWantsSignatures) != 0;
  if (head[5] != 0) return Rcode::kBadVers;
  return read_options(message.substr(data, size), to) ? Rcode::kNoError : Rcode::kFormErr;
}

// Parses the records that follow the question.
Rcode read_records(std::size_t at, DnsQuery& to) {
  const char* counts = to.message.data() + 6;
  const std::size_t before = static_cast<std::size_t>(read_u16(counts)) + read_u16(counts + 2);
  const std::size_t all = before + read_u16(counts + 4);
  for (std::size_t i = 0; i < all; ++i) {
    if (const Rcode code = read_record(at, i >= before, to); code != Rcode::kNoError) return code;
  }
  return at == to.message.size() ? Rcode::kNoError : Rcode::kFormErr;
}

}  // namespace

std::optional<Rcode> parse_query(std::string_view message, DnsQuery& to) {
  if (message.size() < kHeaderBytes) return std::nullopt;
  const unsigned flags = read_u16(message.data() + 2);
  if ((flags & kIsResponse) != 0) return std::nullopt;
  to.message = message;
  const unsigned opcode = (flags >> 11U) & 0xFU;
  if (opcode == kNotifyOpcode || opcode == kUpdateOpcode) return Rcode::kRefused;
  if (opcode != kQueryOpcode) return Rcode::kNotImp;
  if (read_u16(message.data() + 4) != 1) return Rcode::kFormErr;
  to.name_bytes = copy_lowercase_name(message, kHeaderBytes, to.name_buffer.data());
  const std::size_t end = kHeaderBytes + to.name_bytes + 4;
  if (to.name_bytes == 0 || message.size() < end) return Rcode::kFormErr;
  to.question = message.substr(kHeaderBytes, end - kHeaderBytes);
  to.type = read_u16(message.data() + end - 4);
  to.record_class = read_u16(message.data() + end - 2);
  const Rcode code = read_records(end, to);
  // Echo no EDNS options in an error response.
  if (code != Rcode::kNoError) to.subnet_option = to.cookie_option = {};
  return code;
}

}  // namespace meridian::dns
