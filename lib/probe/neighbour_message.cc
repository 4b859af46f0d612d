#include "lib/probe/neighbour_message.h"

#include <algorithm>
#include <utility>

#include "lib/base/digest.h"
#include "lib/wire/json_object_reader.h"
#include "lib/wire/names.h"
#include "lib/wire/text.h"

namespace meridian::probe {
namespace {

// Datagram layout: this version string, the nonce, the encrypted JSON, the authentication tag.
constexpr std::string_view kVersion = "MNB1";
constexpr std::size_t kNonceBytes = sizeof(Aes256Gcm::Nonce);
constexpr std::size_t kHeadBytes = kVersion.size() + kNonceBytes;
constexpr std::size_t kMaxTextBytes = GossipMessageCipher::kMaxBytes - kHeadBytes - Aes256Gcm::kTagBytes;
constexpr std::size_t kSecretDigits = 32;
constexpr std::size_t kMaxSecrets = 8;
// Maximum length of a failure reason in a gossip message. The full text is in the observer's own metrics and
// logs.
constexpr std::size_t kMaxWhyBytes = 120;
// Each datagram repeats the drains, and must keep room for an observation.
constexpr std::size_t kMaxDrainBytes = 500;

Failure bad(std::string why) { return fail(ErrorCode::kInvalid, ErrorSource::kOperator, std::move(why)); }

// Programs act on the start and the end of a reason, so this leaves out its middle.
std::string shorten_reason(std::string_view why) {
  if (why.size() <= kMaxWhyBytes) return std::string(why);
  std::string_view end = why.substr(why.size() - kMaxWhyBytes / 2);
  // A word boundary is also one of UTF-8 characters.
  end.remove_prefix(std::min(end.find(' '), end.size()));
  return std::string(wire::truncate_utf8(why, kMaxWhyBytes / 2 - 3)).append("...").append(end);
}

// Shortens the faults' `why` texts to keep the datagram small. Also gives consecutive faults with the same
// site and state the same text. The serializer can then merge them into one JSON object with a list of
// addresses.
void shorten(std::vector<wire::AddressFault>& faults) {
  const wire::AddressFault* previous = nullptr;
  for (wire::AddressFault& fault : faults) {
    const bool is_alike =
        previous != nullptr && previous->site == fault.site && previous->state == fault.state;
    fault.why = is_alike ? previous->why : shorten_reason(fault.why);
    previous = &fault;
  }
}

std::string serialize_message(const NeighbourMessage& message) {
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("name").string(message.from.name).key("region").string(message.from.region);
  writer.key("run").number(message.run_id).key("sent_us").integer(message.sent_us);
  if (message.zone)
    writer.key("serial").number(message.zone->serial).key("checksum").number(message.zone->checksum);
  if (message.zone && message.zone->is_held) writer.key("held").boolean(true);
  if (message.zone && message.zone->drains) {
    std::string drains;
    wire::JsonWriter drains_writer(drains);
    write(*message.zone->drains, drains_writer);
    if (drains.size() <= kMaxDrainBytes) writer.key("drains").raw_json(drains);
  }
  write(message.view, writer.key("sight"));
  writer.end_object();
  return text;
}

Result<NeighbourMessage> parse_message(std::string_view text) {
  const Result<wire::Json> json = wire::Json::parse(text);
  if (!json) return Failure(json.error());
  wire::JsonObjectReader fields(*json, "");
  fields.allow_unknown();
  NeighbourMessage message;
  message.from.name = wire::read_edge_or_region_name(fields, "name");
  message.from.region = wire::read_edge_or_region_name(fields, "region");
  message.run_id = fields.read_number("run");
  message.sent_us = static_cast<std::int64_t>(fields.read_number("sent_us", INT64_MAX));
  if (fields.has_member("serial"))
    message.zone = {static_cast<std::uint32_t>(fields.read_number("serial", UINT32_MAX)),
                    static_cast<std::uint32_t>(fields.read_number("checksum", UINT32_MAX)),
                    fields.read_bool_or("held", false)};
  if (const wire::Json* const drains = json->find("drains"); drains != nullptr && message.zone)
    message.zone->drains = wire::parse_drain_state(*drains);
  if (const wire::Json* const view_json = fields.read_object("sight")) {
    Result<wire::ObserverHealthReport> seen = wire::parse_health_view(*view_json);
    if (!seen) return Failure(seen.error());
    message.view = *std::move(seen);
  }
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return message;
}

}  // namespace

Result<GossipMessageCipher> GossipMessageCipher::parse(std::string_view text) {
  std::vector<Aes256Gcm::Key> keys;
  for (int number = 1; !text.empty(); ++number) {
    std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    while (line.ends_with('\r') || line.ends_with(' ')) line.remove_suffix(1);
    if (line.empty()) continue;
    if (line.size() != kSecretDigits || !is_hex(line)) {
      return bad("line " + std::to_string(number) +
                 " must have 32 hex digits in lower case, as `openssl rand -hex 16` writes them");
    }
    // Derive a separate key, because DNS cookies use the same secret and must not leak this key.
    keys.push_back(derive_key(derive_key({}, line), "neighbours"));
  }
  if (keys.empty()) return bad("the file is empty");
  keys.resize(std::min(keys.size(), kMaxSecrets));
  return GossipMessageCipher(std::move(keys));
}

std::string GossipMessageCipher::encrypt_datagram(std::string text) const {
  Aes256Gcm::Nonce nonce;
  fill_random(nonce.data(), nonce.size());
  std::string datagram(kVersion);
  datagram.append(reinterpret_cast<const char*>(nonce.data()), nonce.size()).append(text);
  datagram.resize(datagram.size() + Aes256Gcm::kTagBytes);
  char* const bytes = datagram.data() + kHeadBytes;
  const bool is_sealed =
      Aes256Gcm(keys_.front()).encrypt(nonce, kVersion, bytes, text.size(), bytes + text.size());
  return is_sealed ? datagram : std::string();
}

std::vector<std::string> GossipMessageCipher::encrypt(const NeighbourMessage& message) const {
  NeighbourMessage part = message;
  part.view.regions.clear();
  std::vector<std::string> datagrams;
  std::string text = serialize_message(part);
  for (wire::HealthObservation each : message.view.regions) {
    each.why = shorten_reason(each.why);
    if (each.faults) shorten(*each.faults);
    part.view.regions.push_back(std::move(each));
    std::string longer = serialize_message(part);
    if (longer.size() > kMaxTextBytes && part.view.regions.size() > 1) {
      datagrams.push_back(encrypt_datagram(std::move(text)));
      part.view.regions.erase(part.view.regions.begin(), part.view.regions.end() - 1);
      ++part.sent_us;
      longer = serialize_message(part);
    }
    text = std::move(longer);
  }
  datagrams.push_back(encrypt_datagram(std::move(text)));
  return datagrams;
}

Result<NeighbourMessage> GossipMessageCipher::decrypt(std::string_view datagram) const {
  if (datagram.size() < kHeadBytes + Aes256Gcm::kTagBytes || !datagram.starts_with(kVersion))
    return bad("the datagram is not a neighbour's message, or has another version");
  Aes256Gcm::Nonce nonce;
  std::copy_n(datagram.data() + kVersion.size(), kNonceBytes, nonce.data());
  const std::string_view rest = datagram.substr(kHeadBytes);
  const std::size_t size = rest.size() - Aes256Gcm::kTagBytes;
  for (const Aes256Gcm::Key& key : keys_) {
    std::string text(rest.substr(0, size));
    if (Aes256Gcm(key).decrypt(nonce, kVersion, text.data(), size, rest.data() + size))
      return parse_message(text);
  }
  return bad("the message was encrypted with another secret");
}

}  // namespace meridian::probe
