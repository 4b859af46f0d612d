#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

// Constants and big-endian integer encoding of DNS messages (RFC 1035).
namespace meridian::dns {

inline constexpr std::size_t kHeaderBytes = 12;
inline constexpr std::size_t kMaxMessageBytes = 65535;
// Largest UDP response sent. Longer packets are often fragmented and lost.
inline constexpr std::size_t kMaxUdpBytes = 1232;
inline constexpr std::size_t kMinUdpBytes = 512;  // UDP payload size that every client accepts

enum class Type : std::uint16_t {
  kA = 1,
  kNs = 2,
  kCname = 5,
  kSoa = 6,
  kHinfo = 13,
  kMx = 15,
  kTxt = 16,
  kAaaa = 28,
  kSrv = 33,
  kOpt = 41,
  kDs = 43,
  kHttps = 65,
  kIxfr = 251,
  kAxfr = 252,
  kAny = 255,
  kCaa = 257,
};

inline constexpr std::uint16_t kClassInternet = 1;  // the record class IN

enum class Rcode : std::uint8_t {
  kNoError = 0,
  kFormErr = 1,
  kServFail = 2,
  kNxDomain = 3,
  kNotImp = 4,
  kRefused = 5,
  kBadVers = 16,
};

inline std::uint16_t read_u16(const char* at) {
  return static_cast<std::uint16_t>((static_cast<unsigned char>(at[0]) << 8U) |
                                    static_cast<unsigned char>(at[1]));
}
inline void write_u16(char* at, std::size_t value) {
  at[0] = static_cast<char>((value >> 8U) & 0xFFU);
  at[1] = static_cast<char>(value & 0xFFU);
}
inline void write_u32(char* at, std::uint32_t value) {
  write_u16(at, value >> 16U);
  write_u16(at + 2, value & 0xFFFFU);
}
inline void append_u16(std::string& to, std::size_t value) {
  char bytes[2];
  write_u16(bytes, value);
  to.append(bytes, 2);
}
inline void append_u32(std::string& to, std::uint32_t value) {
  char bytes[4];
  write_u32(bytes, value);
  to.append(bytes, 4);
}

}  // namespace meridian::dns
