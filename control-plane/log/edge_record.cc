#include "control-plane/log/edge_record.h"

#include <algorithm>

#include "lib/base/digest.h"
#include "lib/wire/json_object_reader.h"
#include "lib/wire/report.h"

namespace meridian::control {
namespace {

constexpr std::size_t kMaxSerialBytes = 64;

bool is_visible(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return c > 0x20 && c < 0x7F; });
}

// Returns true for "http://host:port" or "https://host:port" without a path.
bool is_client_address(std::string_view text) {
  const std::size_t scheme = text.starts_with("http://") ? 7 : text.starts_with("https://") ? 8 : 0;
  const std::string_view rest = text.substr(scheme);
  return scheme != 0 && !rest.empty() && text.size() <= kMaxAddressBytes && is_visible(rest) &&
         rest.find_first_of("/?#@\\%") == std::string_view::npos;
}

// Returns true if the text has the form "host:port".
bool is_peer_address(std::string_view text) {
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos || colon == 0 || text.size() > kMaxAddressBytes) return false;
  const std::string_view port = text.substr(colon + 1);
  const bool is_port = !port.empty() && port.size() <= 5 &&
                       std::all_of(port.begin(), port.end(), [](char c) { return c >= '0' && c <= '9'; });
  return is_port && is_visible(text) && text.find_first_of("/?#@\\%") == std::string_view::npos;
}

std::string problem_with_labels(const EdgeRecord& edge) {
  if (edge.labels.size() > kMaxEdgeLabels) return "an edge has at most 32 labels";
  for (const auto& [name, value] : edge.labels) {
    const bool fits = wire::is_edge_name(name) && value.size() <= kMaxLabelBytes && is_visible(value) &&
                      value.find_first_of(",=") == std::string::npos;
    if (!fits) {
      return "the name of a label must be lower-case letters, digits, '-', '_' and '.', and its value at "
             "most 63 "
             "visible characters other than ',' and '='";
    }
  }
  return {};
}

std::vector<std::string> read_texts(wire::JsonObjectReader& fields, std::string_view name,
                                    std::size_t max_items) {
  std::vector<std::string> texts;
  const wire::Json* const list = fields.read_array(name, max_items);
  for (std::size_t i = 0; list != nullptr && i < list->items().size(); ++i) {
    if (!list->items()[i].is_kind(wire::Json::Kind::kString))
      fields.report_invalid(name, "must have strings only");
    texts.push_back(list->items()[i].text());
  }
  return texts;
}

}  // namespace

bool EdgeRecord::has_certificate_serial(std::string_view serial) const {
  return std::find(serials.begin(), serials.end(), serial) != serials.end();
}

std::string validate_edge_record(const EdgeRecord& edge) {
  constexpr std::string_view kName = " must be 1 to 63 lower-case letters, digits, '-', '_' and '.'";
  if (!wire::is_edge_name(edge.name)) return "name" + std::string(kName);
  if (edge.name == kSelfEdgeName) return "name must not be self, which stands for the caller";
  if (!wire::is_edge_name(edge.region)) return "region" + std::string(kName);
  if (edge.addresses.size() > kMaxEdgeAddresses) return "an edge has at most 8 addresses";
  for (const std::string& address : edge.addresses) {
    if (!is_client_address(address)) return "addresses must be http://host:port or https://host:port";
  }
  if (!edge.peer.empty() && !is_peer_address(edge.peer)) return "peer must be host:port";
  if (edge.weight < 1 || edge.weight > kMaxEdgeWeight) return "weight must be 1 to 1000";
  return problem_with_labels(edge);
}

void write_public_json_fields(const EdgeRecord& edge, wire::JsonWriter& to) {
  to.key("name").string(edge.name).key("region").string(edge.region).key("addresses").begin_array();
  for (const std::string& address : edge.addresses) to.string(address);
  to.end_array().key("peer").string(edge.peer).key("labels").begin_object();
  for (const auto& [name, value] : edge.labels) to.key(name).string(value);
  to.end_object().key("weight").number(edge.weight).key("draining").boolean(edge.draining);
  to.key("serials").begin_array();
  for (const std::string& serial : edge.serials) to.string(serial);
  to.end_array().key("key").string(edge.key).key("until_ms").integer(edge.until_ms);
}

Result<EdgeRecord> parse_edge_record(const wire::Json& json, const std::vector<std::string_view>& besides) {
  wire::JsonObjectReader fields(json, "");
  EdgeRecord edge;
  edge.name = fields.read_string("name", 1, wire::kMaxEdgeNameBytes);
  edge.region = fields.read_string("region", 1, wire::kMaxRegionBytes);
  edge.addresses = read_texts(fields, "addresses", kMaxEdgeAddresses);
  edge.peer = fields.read_string("peer", 0, kMaxAddressBytes);
  if (const wire::Json* const labels = fields.read_object("labels")) {
    for (std::size_t i = 0; i < labels->member_names().size(); ++i) {
      if (!labels->items()[i].is_kind(wire::Json::Kind::kString))
        fields.report_invalid("labels", "must be strings");
      edge.labels.emplace(labels->member_names()[i], labels->items()[i].text());
    }
  }
  edge.weight = fields.read_number("weight", kMaxEdgeWeight);
  edge.draining = fields.read_bool("draining");
  edge.serials = read_texts(fields, "serials", kMaxSerials);
  edge.key = fields.read_string("key", 0, 64);
  edge.until_ms = fields.read_time_ms("until_ms");
  for (const std::string& serial : edge.serials) {
    if (serial.empty() || serial.size() > kMaxSerialBytes || !is_hex(serial))
      fields.report_invalid("serials", "must be hex digits");
  }
  if (!is_hex(edge.key)) fields.report_invalid("key", "must be hex digits");
  if (const std::string problem = validate_edge_record(edge); fields.ok() && !problem.empty())
    fields.report_invalid("", "is wrong: " + problem);
  for (const std::string_view name : besides) fields.mark_member_known(name);
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return edge;
}

}  // namespace meridian::control
