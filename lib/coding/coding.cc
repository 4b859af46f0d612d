#include "lib/coding/coding.h"

#include <algorithm>

namespace meridian::coding {
namespace {

constexpr std::array<std::string_view, kCodings> kCodingNames = {"identity", "gzip", "br", "zstd", "dcz"};
constexpr std::int16_t kFullWeight = 1000;

// Compressible media types in addition to text/*, */*+json and */*+xml.
constexpr std::string_view kCompressibleTypes[] = {"application/javascript",
                                                   "application/json",
                                                   "application/xml",
                                                   "application/wasm",
                                                   "application/x-javascript",
                                                   "application/ecmascript",
                                                   "application/x-ndjson",
                                                   "application/yaml",
                                                   "application/toml",
                                                   "application/rtf",
                                                   "application/x-yaml",
                                                   "application/jsonl",
                                                   "application/json-seq",
                                                   "application/graphql",
                                                   "application/sql",
                                                   "application/x-protobuf",
                                                   "application/protobuf",
                                                   "application/vnd.mapbox-vector-tile",
                                                   "application/cbor",
                                                   "application/msgpack",
                                                   "application/x-msgpack",
                                                   "application/vnd.apple.mpegurl",
                                                   "application/x-mpegurl",
                                                   "application/vnd.ms-fontobject",
                                                   "application/x-font-ttf",
                                                   "application/x-font-opentype",
                                                   "application/font-sfnt",
                                                   "font/opentype",
                                                   "font/collection",
                                                   "model/gltf-binary",
                                                   "model/obj",
                                                   "model/stl",
                                                   "font/ttf",
                                                   "font/otf",
                                                   "image/x-icon",
                                                   "image/vnd.microsoft.icon",
                                                   "image/bmp"};

// Parses a q-value (RFC 9110 section 12.4.2) into thousandths. Returns 0 if it is malformed.
std::int16_t parse_qvalue(std::string_view parameters) {
  const std::string_view text = http::trim(parameters);
  if (text.empty()) return kFullWeight;
  if (text.size() < 3 || (text[0] != 'q' && text[0] != 'Q') || text[1] != '=') return 0;
  if (text[2] == '1') return kFullWeight;
  if (text.substr(2, 2) != "0.") return 0;
  int weight = 0;
  int scale = kFullWeight;
  for (const char digit : text.substr(4, 3)) {
    if (digit < '0' || digit > '9') return 0;
    scale /= 10;
    weight += (digit - '0') * scale;
  }
  return static_cast<std::int16_t>(weight);
}

bool ends_with_ignoring_case(std::string_view text, std::string_view end) {
  return text.size() > end.size() && http::equals_ignoring_case(text.substr(text.size() - end.size()), end);
}

}  // namespace

std::string_view coding_name(Coding coding) { return kCodingNames[static_cast<std::size_t>(coding)]; }

std::optional<Coding> parse_coding(std::string_view name) {
  for (std::size_t i = 0; i < kCodings; ++i) {
    if (http::equals_ignoring_case(kCodingNames[i], name)) return static_cast<Coding>(i);
  }
  return http::equals_ignoring_case(name, "x-gzip") ? std::optional(Coding::kGzip) : std::nullopt;
}

AcceptedCodings::AcceptedCodings(const http::FieldList& request) {
  if (!request.has(http::FieldId::kAcceptEncoding)) return;
  std::array<bool, kCodings> is_named = {};
  std::int16_t of_others = 0;
  for (const http::Field& field : request) {
    if (field.id != http::FieldId::kAcceptEncoding) continue;
    http::for_each_list_member(field.value, [&](std::string_view member) {
      const std::size_t end = std::min(member.find(';'), member.size());
      const std::string_view name = http::trim(member.substr(0, end));
      const std::int16_t weight = parse_qvalue(member.substr(std::min(end + 1, member.size())));
      if (name == "*") of_others = weight;
      if (const std::optional<Coding> coding = parse_coding(name)) {
        is_named[static_cast<std::size_t>(*coding)] = true;
        weights_[static_cast<std::size_t>(*coding)] = weight;
      }
      return true;
    });
  }
  // Apply "*" to gzip only: clients that send it rarely support anything else.
  constexpr auto kGzipAt = static_cast<std::size_t>(Coding::kGzip);
  if (!is_named[kGzipAt]) weights_[kGzipAt] = of_others;
}

Coding AcceptedCodings::coding_with_highest_qvalue(const std::array<Coding, 3>& order) const {
  const Coding best = *std::max_element(order.begin(), order.end(),
                                        [this](Coding a, Coding b) { return qvalue(a) < qvalue(b); });
  return qvalue(best) > 0 && qvalue(best) >= qvalue(Coding::kPlain) ? best : Coding::kPlain;
}

bool is_compressible_type(std::string_view content_type) {
  const std::string_view type = http::trim(content_type.substr(0, content_type.find(';')));
  if (http::equals_ignoring_case(type.substr(0, 5), "text/"))
    return !http::equals_ignoring_case(type, "text/event-stream");
  // Do not compress gRPC, which has its own message compression.
  if (http::equals_ignoring_case(type.substr(0, 16), "application/grpc")) return false;
  return ends_with_ignoring_case(type, "+json") || ends_with_ignoring_case(type, "+xml") ||
         std::any_of(std::begin(kCompressibleTypes), std::end(kCompressibleTypes),
                     [type](std::string_view known) { return http::equals_ignoring_case(known, type); });
}

}  // namespace meridian::coding
