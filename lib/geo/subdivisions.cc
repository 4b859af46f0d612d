#include "lib/geo/subdivisions.h"

#include <algorithm>
#include <string>
#include <unordered_map>

#include "lib/base/check.h"

namespace meridian::geo {
namespace {

struct SubdivisionRow {
  std::string_view area;
  std::string_view codes;
};
constexpr SubdivisionRow kSubdivisionRows[] = {
#define SUBDIVISIONS(area, codes) {area, codes},
#include "lib/geo/subdivisions.def"
#undef SUBDIVISIONS
};

std::unordered_map<std::string, AreaId> index_subdivisions() {
  std::unordered_map<std::string, AreaId> index;
  for (const SubdivisionRow& row : kSubdivisionRows) {
    const AreaId area = find_area(row.area).value_or(UINT16_MAX);
    CHECK(area != UINT16_MAX);
    for (std::string_view rest = row.codes; !rest.empty();) {
      const std::string_view code = rest.substr(0, rest.find(' '));
      index.emplace(std::string(row.area.substr(0, 3)).append(code), area);
      rest.remove_prefix(std::min(code.size() + 1, rest.size()));
    }
  }
  return index;
}

}  // namespace

std::optional<AreaId> find_subdivision_area(Country country, std::string_view code) {
  static const std::unordered_map<std::string, AreaId> index = index_subdivisions();
  std::string key = country.iso_code() + "-";
  key.append(code.starts_with(key) ? code.substr(key.size()) : code);
  const auto found = index.find(key);
  return found == index.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace meridian::geo
