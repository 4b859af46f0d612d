#include "lib/geo/mmdb.h"

#include <maxminddb.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstring>
#include <map>
#include <span>
#include <unordered_map>

#if defined(__has_feature)
#if __has_feature(address_sanitizer)
// libmaxminddb 1.7 leaks a few KB when it rejects a file's metadata.
extern "C" const char* known_leaks() __asm__("__lsan_default_suppressions");
extern "C" const char* known_leaks() { return "leak:libmaxminddb"; }
#endif
#endif

namespace meridian::geo {
namespace {

// Lookup paths of each field, in the order tried: nested as in GeoIP2 and DB-IP, then flat as in IPinfo and
// ip-location-db.
using Path = std::array<const char*, 3>;
constexpr Path kCountry[] = {{"country", "iso_code"}, {"country_code"}, {"country"}};
constexpr Path kRegisteredCountry[] = {{"registered_country", "iso_code"}};
constexpr Path kContinent[] = {{"continent", "code"}, {"continent_code"}, {"continent"}};
constexpr Path kLatitude[] = {{"location", "latitude"}, {"latitude"}, {"lat"}};
constexpr Path kLongitude[] = {{"location", "longitude"}, {"longitude"}, {"lng"}};
constexpr Path kRadius[] = {{"location", "accuracy_radius"}, {"radius"}};
constexpr Path kAsn[] = {{"autonomous_system_number"}, {"traits", "autonomous_system_number"}, {"asn"}};

// Coordinates with an accuracy radius of at least this many kilometres are ignored. They mark the middle of a
// large country, which may be far from its population.
constexpr double kMaxAccuracyRadiusKm = 500;

// Decodes one MMDB data record into a GeoLocation.
class Record {
 public:
  explicit Record(const MMDB_entry_s& entry) : entry_(entry) {}

  GeoLocation place() {
    GeoLocation place;
    place.country = Country::parse(text(kCountry));
    if (place.country.is_unknown()) {
      place.continent = parse_continent(text(kContinent));
      const Country registered = Country::parse(text(kRegisteredCountry));
      // The record has no country. Use the country in which the network is registered, unless it conflicts
      // with the record's continent: a network may be used far from its owner's country.
      if (place.continent.empty() || place.continent == registered.continent()) place.country = registered;
    }
    if (!place.country.is_unknown()) place.continent = place.country.continent();
    place.coordinates = coordinates();
    place.asn = asn();
    return place;
  }
  bool is_broken() const { return is_broken_; }

 private:
  // Sets `found_` to the value at the first path that has one.
  bool find(std::span<const Path> paths) {
    for (const Path& path : paths) {
      const int status = MMDB_aget_value(&entry_, &found_, path.data());
      if (status == MMDB_SUCCESS && found_.has_data) return true;
      is_broken_ =
          is_broken_ || (status != MMDB_SUCCESS && status != MMDB_LOOKUP_PATH_DOES_NOT_MATCH_DATA_ERROR &&
                         status != MMDB_INVALID_LOOKUP_PATH_ERROR);
    }
    return false;
  }
  std::string_view found_text() const {
    if (found_.type != MMDB_DATA_TYPE_UTF8_STRING) return {};
    return {found_.utf8_string, found_.data_size};
  }
  std::string_view text(std::span<const Path> paths) {
    return find(paths) ? found_text() : std::string_view();
  }

  // Returns the number at the first of `paths` that exists. Also parses numbers stored as text, as IPinfo
  // does: "47.6", or "AS13335" with `prefix` "AS".
  std::optional<double> number(std::span<const Path> paths, std::string_view prefix = {}) {
    if (!find(paths)) return std::nullopt;
    if (found_.type == MMDB_DATA_TYPE_DOUBLE) return found_.double_value;
    if (found_.type == MMDB_DATA_TYPE_FLOAT) return static_cast<double>(found_.float_value);
    if (found_.type == MMDB_DATA_TYPE_UINT16) return found_.uint16;
    if (found_.type == MMDB_DATA_TYPE_UINT32) return found_.uint32;
    if (found_.type == MMDB_DATA_TYPE_INT32) return found_.int32;
    if (found_.type == MMDB_DATA_TYPE_UINT64) return static_cast<double>(found_.uint64);
    std::string_view digits = found_text();
    if (digits.starts_with(prefix)) digits.remove_prefix(prefix.size());
    if (digits.empty()) return std::nullopt;
    double value = 0;
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
    if (error != std::errc() || end != digits.data() + digits.size()) return std::nullopt;
    return value;
  }

  std::optional<Coordinates> coordinates() {
    const std::optional<double> latitude = number(kLatitude);
    if (!latitude) return std::nullopt;
    const std::optional<double> longitude = number(kLongitude);
    if (!longitude) return std::nullopt;
    const bool is_valid = std::abs(*latitude) <= 90 && std::abs(*longitude) <= 180;
    const bool is_placeholder = *latitude == 0 && *longitude == 0;
    if (!is_valid || is_placeholder || number(kRadius).value_or(0) >= kMaxAccuracyRadiusKm)
      return std::nullopt;
    return Coordinates{static_cast<float>(*latitude), static_cast<float>(*longitude)};
  }
  std::uint32_t asn() {
    const double value = number(kAsn, "AS").value_or(0);
    return value >= 1 && value <= UINT32_MAX ? static_cast<std::uint32_t>(value) : 0;
  }

  MMDB_entry_s entry_;
  MMDB_entry_data_s found_{};
  bool is_broken_ = false;
};

// Traverses the MMDB binary search tree in ascending address order and fills a LocationTable.
class Tree {
 public:
  Tree(const MMDB_s& file, LocationTable& to)
      : file_(file), to_(to), depth_(file.metadata.ip_version == 6 ? 128 : 32) {}

  // Reads the whole search tree. Returns an error message, or "" on success.
  std::string_view read() {
    visit_node(0, 0, 0);
    if (error_.empty() && to_.places.size() == 1)
      return "the file has no countries, continents, coordinates or AS numbers";
    return error_;
  }

 private:
  void visit_node(std::uint32_t node, Ipv6Number address, unsigned depth) {
    // Detect cycles in a corrupt or truncated file: in a valid tree, each node is visited once.
    if (depth == depth_ || ++visited_ > file_.metadata.node_count) error_ = "its search tree is damaged";
    MMDB_search_node_s read;
    if (error_.empty() && MMDB_read_node(&file_, node, &read) != MMDB_SUCCESS)
      error_ = "its search tree is damaged";
    if (!error_.empty()) return;
    visit_record(read.left_record, read.left_record_type, read.left_record_entry, address, depth + 1);
    const Ipv6Number bit = Ipv6Number{1} << (depth_ - depth - 1);
    visit_record(read.right_record, read.right_record_type, read.right_record_entry, address | bit,
                 depth + 1);
  }

  void visit_record(std::uint64_t record, std::uint8_t type, const MMDB_entry_s& entry, Ipv6Number address,
                    unsigned depth) {
    if (!error_.empty()) return;
    switch (type) {
      case MMDB_RECORD_TYPE_SEARCH_NODE:
        // Skip aliases of the IPv4 subtree at IPv6 prefixes that embed IPv4 addresses.
        if (depth_ == 128 && address != 0 && record == file_.ipv4_start_node.node_value)
          return begin_range(address, depth, 0);
        return visit_node(static_cast<std::uint32_t>(record), address, depth);
      case MMDB_RECORD_TYPE_EMPTY:
        return begin_range(address, depth, 0);
      case MMDB_RECORD_TYPE_DATA:
        return begin_range(address, depth, place_index_for(entry));
      default:
        error_ = "its search tree is damaged";
    }
  }

  // Starts a range with `value` at `address`. In a dual-stack file, IPv4 occupies the first 2^32 addresses.
  void begin_range(Ipv6Number address, unsigned depth, std::uint32_t value) {
    const bool is_v4 = depth_ == 32 || (address >> 32U) == 0;
    if (is_v4) to_.v4.start_range(static_cast<Ipv4Number>(address), value);
    if (!is_v4 || (depth_ == 128 && depth < 96)) to_.v6.start_range(address, value);
  }

  std::uint32_t place_index_for(const MMDB_entry_s& entry) {
    const auto [known, is_new] = values_.emplace(entry.offset, 0);
    if (!is_new) return known->second;
    Record record(entry);
    const GeoLocation place = record.place();
    if (record.is_broken()) error_ = "its data are damaged";
    const auto [same, is_new_place] = places_.emplace(place, static_cast<std::uint32_t>(to_.places.size()));
    if (is_new_place) to_.places.push_back(place);
    return known->second = same->second;
  }

  const MMDB_s& file_;
  LocationTable& to_;
  const unsigned depth_;
  std::uint64_t visited_ = 0;
  std::string_view error_;
  std::unordered_map<std::uint32_t, std::uint32_t> values_;  // place index, keyed by record offset
  std::map<GeoLocation, std::uint32_t> places_ = {{GeoLocation(), 0}};
};

// Returns true if the file has an all-zero page, which indicates a truncated or incomplete copy. Valid files
// have none.
bool has_hole(const MMDB_s& file) {
  constexpr std::size_t kPageBytes = 4096;
  static constexpr std::array<std::uint8_t, kPageBytes> kZeros{};
  const auto size = static_cast<std::size_t>(file.file_size);
  for (std::size_t at = 0; at + kPageBytes <= size; at += kPageBytes) {
    if (std::memcmp(file.file_content + at, kZeros.data(), kPageBytes) == 0) return true;
  }
  return false;
}

std::string_view read(const MMDB_s& file, GeoDatabase& to) {
  if (has_hole(file)) return "a part of the file is missing";
  auto layer = std::make_shared<LocationTable>();
  if (const std::string_view wrong = Tree(file, *layer).read(); !wrong.empty()) return wrong;
  layer->v4.shrink_to_fit();
  layer->v6.shrink_to_fit();
  to.table = std::move(layer);
  if (file.metadata.database_type != nullptr) to.type = file.metadata.database_type;
  to.built_s = static_cast<std::int64_t>(file.metadata.build_epoch);
  return {};
}

}  // namespace

Result<GeoDatabase> read_mmdb(const MemoryFile& copy, const std::string& name) {
  const auto refused = [&name](std::string_view why) {
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                name + " is not a usable MMDB file: " + std::string(why));
  };
  MMDB_s file;
  const int status = MMDB_open(copy.path().c_str(), MMDB_MODE_MMAP, &file);
  if (status != MMDB_SUCCESS) return refused(MMDB_strerror(status));
  GeoDatabase database;
  const std::string_view wrong = read(file, database);
  MMDB_close(&file);
  if (!wrong.empty()) return refused(wrong);
  return database;
}

}  // namespace meridian::geo
