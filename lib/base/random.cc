#include "lib/base/random.h"

#include "lib/base/aead.h"

namespace meridian {
namespace {

class SystemRandom final : public Random {
 public:
  std::uint64_t next_u64() override { return random_u64(); }
};

}  // namespace

Random& system_random() {
  static SystemRandom random;
  return random;
}

}  // namespace meridian
