#pragma once

#include <string_view>

#include "lib/geo/areas.h"

namespace meridian::cli::dns_export {

struct UsState {
  std::string_view code;    // the state's ISO 3166-2 code, without the "US-" prefix
  geo::Coordinates centre;  // approximate centre of population
};

inline constexpr UsState kUsStates[] = {
    {"AK", {61.4F, -148.9F}}, {"AL", {33.0F, -86.8F}},  {"AR", {35.2F, -92.7F}},  {"AZ", {33.4F, -111.9F}},
    {"CA", {35.5F, -119.3F}}, {"CO", {39.5F, -105.2F}}, {"CT", {41.5F, -72.9F}},  {"DC", {38.9F, -77.0F}},
    {"DE", {39.3F, -75.5F}},  {"FL", {27.8F, -81.6F}},  {"GA", {33.4F, -83.9F}},  {"HI", {21.1F, -157.5F}},
    {"IA", {41.9F, -93.0F}},  {"ID", {44.2F, -115.1F}}, {"IL", {41.3F, -88.4F}},  {"IN", {40.1F, -86.3F}},
    {"KS", {38.5F, -96.4F}},  {"KY", {37.8F, -85.3F}},  {"LA", {30.7F, -91.5F}},  {"MA", {42.3F, -71.4F}},
    {"MD", {39.1F, -76.8F}},  {"ME", {44.3F, -69.8F}},  {"MI", {42.9F, -84.2F}},  {"MN", {45.2F, -93.6F}},
    {"MO", {38.4F, -92.2F}},  {"MS", {32.6F, -89.6F}},  {"MT", {46.8F, -111.3F}}, {"NC", {35.5F, -79.7F}},
    {"ND", {47.4F, -99.5F}},  {"NE", {41.2F, -97.2F}},  {"NH", {43.2F, -71.5F}},  {"NJ", {40.4F, -74.4F}},
    {"NM", {34.6F, -106.3F}}, {"NV", {37.0F, -116.2F}}, {"NY", {41.5F, -74.6F}},  {"OH", {40.4F, -82.8F}},
    {"OK", {35.6F, -96.8F}},  {"OR", {44.7F, -122.6F}}, {"PA", {40.4F, -77.0F}},  {"RI", {41.8F, -71.4F}},
    {"SC", {34.0F, -81.0F}},  {"SD", {44.0F, -98.9F}},  {"TN", {35.8F, -86.3F}},  {"TX", {30.9F, -97.3F}},
    {"UT", {40.4F, -111.9F}}, {"VA", {37.9F, -77.8F}},  {"VT", {44.1F, -72.8F}},  {"WA", {47.3F, -121.6F}},
    {"WI", {43.7F, -89.0F}},  {"WV", {38.8F, -80.8F}},  {"WY", {42.7F, -107.0F}}};

}  // namespace meridian::cli::dns_export
