#pragma once

#include <cstdint>
#include <cstring>

#include "lib/base/random.h"

namespace meridian {

// Fast non-cryptographic random number generator for ids and random choices. Makes no system calls. Not
// thread-safe.
class QuickRandom {
 public:
  static constexpr std::size_t kHexDigitCount = 16;

  explicit QuickRandom(Random& seed) : state_{seed.next_u64(), seed.next_u64()} {}
  // Returns a new generator seeded from this one.
  QuickRandom make_child_generator() { return {next_u64(), next_u64()}; }

  // Returns the next value of xorshift128+ (Vigna 2014).
  std::uint64_t next_u64() {
    std::uint64_t a = state_[0];
    const std::uint64_t b = state_[1];
    state_[0] = b;
    a ^= a << 23U;
    state_[1] = a ^ b ^ (a >> 17U) ^ (b >> 26U);
    return state_[1] + b;
  }
  // Writes kHexDigitCount random lowercase hex digits.
  void write_hex_digits(char* to) {
    const std::uint64_t bits = next_u64();
    write_eight_hex_digits(bits, to);
    write_eight_hex_digits(bits >> 4U, to + 8);
  }

 private:
  QuickRandom(std::uint64_t a, std::uint64_t b) : state_{a, b} {}
  // Writes the low nibbles of eight bytes as hex digits, converting all eight in parallel.
  static void write_eight_hex_digits(std::uint64_t bits, char* to) {
    constexpr std::uint64_t kEach = 0x0101010101010101U;
    bits &= 0x0f * kEach;
    const std::uint64_t is_letter = ((bits + 6 * kEach) >> 4U) & kEach;
    bits += '0' * kEach + is_letter * ('a' - '0' - 10);
    std::memcpy(to, &bits, sizeof bits);
  }

  std::uint64_t state_[2];
};

}  // namespace meridian
