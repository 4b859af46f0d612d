#include "control-plane/dns/soa_serial.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>

#include "lib/base/private_file.h"

namespace meridian::name_server {
namespace {

TEST(SoaSerial, FollowsTheClockAndRisesWhenTheClockIsBehind) {
  SoaSerial serial("");
  EXPECT_EQ(serial.advance_if_changed(1, 5000), 50U);
  EXPECT_EQ(serial.advance_if_changed(1, 9000), 50U) << "the same configuration";
  EXPECT_EQ(serial.advance_if_changed(2, 9000), 90U);
  EXPECT_EQ(serial.advance_if_changed(1, 9000), 91U);
  EXPECT_EQ(serial.advance_if_changed(3, 1000), 92U) << "an entry of a restored log";
}

TEST(SoaSerial, WrapsAroundByLessThanHalfTheRange) {
  SoaSerial serial("");
  EXPECT_EQ(serial.advance_if_changed(1, 0xFFFF'FFFFLL * SoaSerial::kTickMs), 0xFFFF'FFFFU);
  EXPECT_EQ(serial.advance_if_changed(2, 0x1'0000'0005LL * SoaSerial::kTickMs), 5U);
  EXPECT_EQ(serial.advance_if_changed(3, 0x1'8000'0005LL * SoaSerial::kTickMs), 6U);
}

TEST(SoaSerial, DelaysAChangeUntilAnUnusedTick) {
  SoaSerial serial("");
  EXPECT_EQ(serial.delay_until_unused_tick_ms(4930), 70);
  serial.advance_if_changed(1, 5000);
  EXPECT_EQ(serial.delay_until_unused_tick_ms(5099), 1);
  EXPECT_EQ(serial.delay_until_unused_tick_ms(5100), 0);
}

TEST(SoaSerial, ContinuesFromTheSavedSerialUnlessItIsDamaged) {
  std::string folder = ::testing::TempDir() + "soa-serial-XXXXXX";
  ASSERT_NE(mkdtemp(folder.data()), nullptr);
  SoaSerial first(folder);
  first.advance_if_changed(1, 5000);
  ASSERT_TRUE(first.save());
  EXPECT_EQ(SoaSerial(folder).advance_if_changed(1, 9000), 50U);
  EXPECT_EQ(SoaSerial(folder).advance_if_changed(2, 1000), 51U);
  ASSERT_TRUE(write_private_file(folder + "/serial", "damaged"));
  EXPECT_EQ(SoaSerial(folder).advance_if_changed(1, 9000), 90U);
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace meridian::name_server
