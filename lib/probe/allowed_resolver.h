#pragma once

#include <memory>
#include <string>
#include <utility>

#include "lib/net/address_rules.h"
#include "lib/net/connect.h"

namespace meridian::probe {

// Resolves names, and IP addresses, to those addresses alone that the rules allow: declaring an edge must not
// make other edges connect to addresses that only they can reach. On one loop.
class FilteringResolver final : public Resolver {
 public:
  FilteringResolver(Resolver& resolver, std::shared_ptr<const OutboundAddressRules> rules)
      : resolver_(resolver), rules_(std::move(rules)) {}
  // kRefused: no address is allowed.
  [[nodiscard]] std::unique_ptr<Operation> resolve(const std::string& host, std::uint16_t port,
                                                   Done done) override;

 private:
  Resolver& resolver_;
  const std::shared_ptr<const OutboundAddressRules> rules_;
};

}  // namespace meridian::probe
