#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/net/address.h"

// The request and the answer of `POST /v1/observers`, by which name servers find each other. Pure functions.
namespace meridian::probe {

struct ObserverGroup {
  static constexpr std::size_t kMaxMembers = 256;

  // The caller's IP address as the control node sees it, and the UDP port that the caller has sent.
  SocketAddress self;
  // See MessageSeal::parse(). Empty if the caller is not admitted.
  std::string secret;
  std::string refusal;  // why the caller is not admitted
  std::vector<SocketAddress> members;
  // False if the control node has just started, so that members may be missing.
  bool is_complete = true;
  bool operator==(const ObserverGroup&) const = default;
};

std::string serialize(const ObserverGroup& group);
// Ignores unknown members.
[[nodiscard]] Result<ObserverGroup> parse_observer_group(std::string_view text);

// Port 0 asks for the group without joining it.
std::string observer_registration(std::uint16_t port);
[[nodiscard]] Result<std::uint16_t> parse_observer_registration(std::string_view text);

}  // namespace meridian::probe
