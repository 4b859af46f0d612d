#include <algorithm>
#include <map>

#include "lib/steering/map.h"
#include "lib/wire/json.h"
#include "lib/wire/json_object_reader.h"
#include "lib/wire/parameters.h"
#include "lib/wire/text.h"

namespace meridian::steering {
namespace {

constexpr wire::JsonLimits kLimits{.bytes = 4 * 1024 * 1024, .depth = 6, .values = 200'000};
constexpr std::size_t kMaxNameBytes = 255;
constexpr std::size_t kMaxCountries = 300;

// Formats shares like "eu-west 60, us-east 40".
std::string shares_text(const SteeringMap& map, std::span<const RegionTrafficShare> shares) {
  std::string text;
  for (const RegionTrafficShare& share : shares)
    text.append(text.empty() ? "" : ", ")
        .append(map.regions()[share.region].name)
        .append(" ")
        .append(std::to_string(share.parts));
  return text;
}

Failure wrong_map(const std::string& what) {
  return fail(ErrorCode::kInvalid, ErrorSource::kOperator, "the map is malformed: " + what);
}

// Parses the output of serialize_steering_map().
class MapReader {
 public:
  Result<SteeringMap> read(const wire::Json& json) {
    wire::JsonObjectReader fields(json, "");
    const std::int64_t stepped_ms = fields.read_time_ms("stepped_ms");
    const wire::Json* const regions = fields.read_array("regions", kMaxRegions);
    const wire::Json* const classes = fields.read_array("classes", kMaxClasses + 1);
    fields.allow_unknown();
    if (auto read = fields.finish_validation(); !read) return Failure(read.error());
    for (const wire::Json& region : regions->items()) {
      if (auto read = read_region(region); !read) return Failure(read.error());
    }
    if (regions_.empty()) {
      if (!classes->items().empty()) return wrong_map("there are classes, but no region");
      return SteeringMap();
    }
    for (const wire::Json& each : classes->items()) {
      if (auto read = read_class(each); !read) return Failure(read.error());
    }
    if (classes_.empty() || classes_.front() != RegionConstraint())
      return wrong_map("the class that allows all regions is missing");
    return SteeringMap(std::move(regions_), std::move(classes_), cells_, stepped_ms);
  }

 private:
  Result<void> read_region(const wire::Json& json) {
    wire::JsonObjectReader fields(json, "regions[" + std::to_string(regions_.size()) + "]");
    SteeringMap::Region region;
    region.name = fields.read_string("name", 1, kMaxNameBytes);
    region.is_excluded = fields.read_bool_or("out", false);
    if (fields.has_member("back_ms")) region.back_ms = fields.read_time_ms("back_ms");
    fields.allow_unknown();
    if (auto read = fields.finish_validation(); !read) return read;
    if (!regions_.empty() && regions_.back().name >= region.name)
      return wrong_map("the regions are not in the order of their names");
    regions_.push_back(std::move(region));
    return {};
  }

  Result<void> read_class(const wire::Json& json) {
    const std::string path = "classes[" + std::to_string(classes_.size()) + "]";
    wire::JsonObjectReader fields(json, path);
    std::string regions = fields.read_string_or("regions", "", kMaxRegions * (kMaxNameBytes + 1));
    std::string countries = fields.read_string_or("countries", "", kMaxCountries * 3);
    const wire::Json* const served = fields.read_array("served", geo::all_areas().size() * 2);
    fields.allow_unknown();
    if (auto read = fields.finish_validation(); !read) return read;
    RegionConstraint constraint;
    for (std::string_view rest = regions; !rest.empty();) {
      constraint.regions.emplace_back(wire::consume_until(" ", rest));
      if (constraint.regions.back().empty()) return wrong_map(path + " has a region without a name");
    }
    for (std::string_view rest = countries; !rest.empty();) {
      constraint.countries.push_back(geo::Country::parse(wire::consume_until(" ", rest)));
      if (constraint.countries.back().is_unknown()) return wrong_map(path + " has an unknown country");
    }
    constraint.normalize();
    if (!classes_.empty() && !(classes_.back() < constraint)) return wrong_map(path + " is out of order");
    classes_.push_back(std::move(constraint));

    std::vector<std::vector<RegionTrafficShare>> cells(geo::all_areas().size());
    for (const wire::Json& group : served->items()) {
      if (auto read = read_group(group, path, cells); !read) return read;
    }
    if (auto filled = fill_missing_areas(cells); !filled) return wrong_map(path + " serves no area");
    cells_.insert(cells_.end(), cells.begin(), cells.end());
    return {};
  }

  Result<void> read_group(const wire::Json& json, const std::string& path,
                          std::vector<std::vector<RegionTrafficShare>>& cells) {
    wire::JsonObjectReader fields(json, path + ".served");
    const std::string areas = fields.read_string("areas", 1, kLimits.bytes);
    const std::string by = fields.read_string("by", 1, kLimits.bytes);
    fields.allow_unknown();
    if (auto read = fields.finish_validation(); !read) return read;
    const std::vector<RegionTrafficShare> shares = parse_shares(by);
    if (shares.empty()) return wrong_map(path + " has the shares \"" + by.substr(0, kMaxNameBytes) + "\"");
    for (std::string_view rest = areas; !rest.empty();) {
      const auto area = geo::find_area(wire::consume_until(" ", rest));
      if (!area) continue;  // skip unknown areas, which another release may have written
      if (!cells[*area].empty()) return wrong_map(path + " names an area twice");
      cells[*area] = shares;
    }
    return {};
  }

  // Parses the output of shares_text(). Returns an empty vector if the text is malformed.
  std::vector<RegionTrafficShare> parse_shares(std::string_view text) const {
    std::vector<RegionTrafficShare> shares;
    std::uint64_t sum = 0;
    while (!text.empty()) {
      std::string_view each = wire::consume_until(", ", text);
      const std::string_view name = wire::consume_until(" ", each);
      const auto parts = wire::parse_number(each, SteeringMap::kParts);
      const auto region =
          std::lower_bound(regions_.begin(), regions_.end(), name,
                           [](const SteeringMap::Region& r, std::string_view n) { return r.name < n; });
      if (!parts || *parts == 0 || region == regions_.end() || region->name != name) return {};
      shares.push_back(
          {static_cast<std::uint16_t>(region - regions_.begin()), static_cast<std::uint16_t>(*parts)});
      sum += *parts;
    }
    return sum == SteeringMap::kParts ? shares : std::vector<RegionTrafficShare>();
  }

  // Fills in the geographic areas that the parsed map does not mention. Each gets the traffic split of the
  // nearest area that the map does mention. Returns false if the map mentions no area.
  static bool fill_missing_areas(std::vector<std::vector<RegionTrafficShare>>& cells) {
    std::vector<std::size_t> known;
    for (std::size_t i = 0; i < cells.size(); ++i) {
      if (!cells[i].empty()) known.push_back(i);
    }
    if (known.empty()) return false;
    for (std::size_t i = 0; i < cells.size(); ++i) {
      if (!cells[i].empty()) continue;
      const auto distance_km = [&](std::size_t to) {
        return geo::distance_km(geo::all_areas()[i].centre, geo::all_areas()[to].centre);
      };
      cells[i] = cells[*std::min_element(known.begin(), known.end(), [&](std::size_t a, std::size_t b) {
        return distance_km(a) < distance_km(b);
      })];
    }
    return true;
  }

  std::vector<SteeringMap::Region> regions_;
  std::vector<RegionConstraint> classes_;
  std::vector<std::vector<RegionTrafficShare>> cells_;
};

void write_class(const SteeringMap& map, SteeringMap::ClassId of, wire::JsonWriter& to) {
  const RegionConstraint& constraint = map.site_classes()[of];
  std::string regions, countries;
  for (const std::string& name : constraint.regions) regions.append(regions.empty() ? "" : " ").append(name);
  for (const geo::Country country : constraint.countries)
    countries.append(countries.empty() ? "" : " ").append(country.iso_code());
  to.begin_object();
  if (!regions.empty()) to.key("regions").string(regions);
  if (!countries.empty()) to.key("countries").string(countries);
  std::map<std::string, std::string> groups;
  for (std::size_t i = 0; i < geo::all_areas().size(); ++i) {
    std::string& areas = groups[shares_text(map, map.region_shares(of, static_cast<geo::AreaId>(i)))];
    areas.append(areas.empty() ? "" : " ").append(geo::all_areas()[i].name);
  }
  to.key("served").begin_array();
  for (const auto& [by, areas] : groups)
    to.begin_object().key("by").string(by).key("areas").string(areas).end_object();
  to.end_array().end_object();
}

}  // namespace

std::string serialize_steering_map(const SteeringMap& map) {
  std::string text;
  wire::JsonWriter to(text);
  to.begin_object().key("stepped_ms").integer(map.last_rebalance_ms()).key("regions").begin_array();
  for (const SteeringMap::Region& region : map.regions()) {
    to.begin_object().key("name").string(region.name);
    if (region.is_excluded) to.key("out").boolean(true);
    if (region.back_ms != 0) to.key("back_ms").integer(region.back_ms);
    to.end_object();
  }
  to.end_array().key("classes").begin_array();
  for (std::size_t i = 0; i < map.site_classes().size(); ++i)
    write_class(map, static_cast<SteeringMap::ClassId>(i), to);
  to.end_array().end_object();
  return text;
}

Result<SteeringMap> parse_steering_map(std::string_view text) {
  const Result<wire::Json> json = wire::Json::parse(text, kLimits);
  if (!json) return Failure(json.error());
  return MapReader().read(*json);
}

}  // namespace meridian::steering
