#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"

// The fleet's secrets: their names and values, and the stream that carries them to edges
// (`GET /v1/edges/self/secrets`, application/x-ndjson). Pure functions.
//
//   {"event":"secret","name":"origin-token","value":"<base64>"}
//   {"event":"current","config_version":7,"names":["origin-token"]}
//   {"event":"current","config_version":7}
//
// A stream begins with all secrets, and continues with those that change. "current" ends a batch, and serves
// as the heartbeat. It lists all `names` if the batch has changed anything.
namespace meridian::wire {

inline constexpr std::string_view kSecretStreamPath = "/v1/edges/self/secrets";
inline constexpr std::size_t kMaxSecretNameBytes = 128;
inline constexpr std::size_t kMaxSecretBytes = std::size_t{64} * 1024;
inline constexpr std::size_t kMaxSecrets = 20'000;
inline constexpr std::size_t kMaxSecretEventBytes = kMaxSecrets * (kMaxSecretNameBytes + 4);
inline constexpr std::string_view kSecretNameSyntax =
    "up to 128 letters, digits, \".\", \"-\" and \"_\", beginning with a letter or digit";

// Returns true if `name` has kSecretNameSyntax. Such a name is safe as a file name and in a URL.
bool is_secret_name(std::string_view name);

// Returns `value` without surrounding white space, such as the newline that `echo` adds. Returns nullopt if
// the rest is empty or has a control character, and so cannot be the value of a header.
std::optional<std::string_view> secret_as_one_line(std::string_view value);

struct SecretEvent {
  enum class Type : std::uint8_t { kSecret, kCurrent, kUnknown };
  Type type = Type::kUnknown;
  std::string name = {};   // kSecret only
  std::string value = {};  // kSecret only
  // kCurrent only: the newest configuration version at the node. All secrets that were set before this
  // version have been sent.
  std::uint64_t config_version = 0;
  std::optional<std::vector<std::string>> names = {};  // kCurrent only
  std::string mark = {};  // kCurrent only: a recovery::HistoryMark; empty from older releases
  bool operator==(const SecretEvent&) const = default;
};

// Returns the event as one line without a trailing newline.
std::string serialize(const SecretEvent& event);
// Parses one line. An event of a later release gets the type kUnknown. Errors never quote a value.
[[nodiscard]] Result<SecretEvent> parse_secret_event(std::string_view line);

}  // namespace meridian::wire
