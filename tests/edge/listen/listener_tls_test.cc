#include "edge/listen/listener_tls.h"

#include <gtest/gtest.h>

namespace meridian::edge {
namespace {

constexpr std::int64_t kOneDayMs = 86'400'000;
constexpr std::int64_t kNowMs = 1'700'000'000'000;

std::string warning(std::int64_t from_days, std::int64_t until_days) {
  return certificate_warning(SocketAddress::parse("127.0.0.1:443").value(), "cert.pem",
                             {kNowMs + from_days * kOneDayMs, kNowMs + until_days * kOneDayMs}, kNowMs);
}

TEST(CertificateWarning, ComesBeforeAndAfterTheEnd) {
  EXPECT_EQ(warning(-351, 15), "");
  EXPECT_EQ(warning(-351, 14),
            "the certificate of listener 127.0.0.1:443 (cert.pem) expires on Tue, 28 Nov 2023 22:13:20 GMT");
  EXPECT_EQ(warning(-351, 0),
            "the certificate of listener 127.0.0.1:443 (cert.pem) expired on Tue, 14 Nov 2023 22:13:20 GMT");
  EXPECT_NE(warning(1, 90).find("is not valid before Wed, 15 Nov 2023"), std::string::npos) << warning(1, 90);
}

// One of six days is renewed after three of them.
TEST(CertificateWarning, ComesLaterForAShortLife) {
  EXPECT_EQ(warning(-4, 2), "");
  EXPECT_NE(warning(-5, 1), "");
}

}  // namespace
}  // namespace meridian::edge
