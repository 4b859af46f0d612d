#include "lib/health/site_fault_detector.h"

#include <gtest/gtest.h>

#include <random>

namespace meridian::health {
namespace {

// An address whose reference always works.
class ComparedAddress {
 public:
  // Returns true if the address is faulty after this probe.
  bool probe(bool is_good) {
    reference_.add(true);
    detector_.add_result(is_good ? "" : "status 502");
    detector_.compare_with_reference(reference_, HealthCheckRules());
    return detector_.is_faulty();
  }

 private:
  ProbeResultHistory reference_;
  SiteFaultDetector detector_;
};

TEST(SiteFaultDetector, APartialFaultStaysUntilItEnds) {
  std::mt19937 dice(1);
  for (const unsigned failing_percent : {30U, 50U, 80U}) {
    int recoveries = 0;
    for (int round = 0; round < 100; ++round) {
      ComparedAddress address;
      bool was_faulty = false;
      for (int i = 0; i < 300; ++i) {
        const bool is_faulty = address.probe(dice() % 100 >= failing_percent);
        recoveries += was_faulty && !is_faulty ? 1 : 0;
        was_faulty = is_faulty;
      }
      ASSERT_TRUE(was_faulty);
      for (unsigned i = 1; i < SiteFaultDetector::kSuccessesAfterIntermittence; ++i) address.probe(true);
      ASSERT_FALSE(address.probe(true));
    }
    EXPECT_LE(recoveries, 1) << failing_percent;
  }
}

TEST(SiteFaultDetector, AnOutageEndsAfterRiseSuccesses) {
  ComparedAddress address;
  for (int i = 0; i < 20; ++i) address.probe(i < 10);
  for (unsigned i = 1; i < HealthCheckRules().rise; ++i) ASSERT_TRUE(address.probe(true));
  EXPECT_FALSE(address.probe(true));
}

}  // namespace
}  // namespace meridian::health
