#include "edge/limits/memory_pressure.h"

#include <gtest/gtest.h>

namespace meridian::edge::limits {
namespace {

MemoryPressure pressure_in_mib(std::uint64_t limit, std::uint64_t free, std::uint64_t own,
                               std::uint64_t configured = 0) {
  return MemoryPressure::of({limit << 20U, free << 20U, own << 20U}, limit << 20U, configured << 20U);
}

TEST(MemoryPressure, RisesSteadilyAndIsFullBeforeTheLimitWhoeverAllocates) {
  for (const std::uint64_t limit : {64U, 128U, 1024U, 16384U}) {
    for (const bool is_neighbour : {false, true}) {
      MemoryPressure last;
      for (std::uint64_t free = limit - 16; free >= 8; --free) {
        const MemoryPressure now = pressure_in_mib(limit, free, is_neighbour ? 16 : limit - free);
        ASSERT_GT(now.ratio, last.ratio) << limit << " " << free;
        ASSERT_LT(now.ratio, free == limit - 16 ? 0.5 : last.ratio + 0.025);
        last = now;
      }
      EXPECT_GT(last.ratio, 1);
      EXPECT_GT(last.deficit_bytes, 0U);
    }
  }
}

TEST(MemoryPressure, BusyLargeMachineOrUnknownMemoryCausesNoPressure) {
  EXPECT_LT(pressure_in_mib(65536, 1024, 400).ratio, 0.5);
  EXPECT_EQ(MemoryPressure::of({}, UINT64_MAX, 0).ratio, 0);
}

TEST(MemoryPressure, ConfiguredLimitCanOnlyRaiseThePressure) {
  EXPECT_EQ(pressure_in_mib(8192, 4096, 200, 100).ratio, 2);
  EXPECT_EQ(pressure_in_mib(8192, 4096, 200, 100).deficit_bytes, 0U);
  EXPECT_GT(pressure_in_mib(128, 8, 100, 4096).ratio, 1);
}

}  // namespace
}  // namespace meridian::edge::limits
