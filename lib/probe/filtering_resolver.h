#pragma once

#include <memory>
#include <string>
#include <utility>

#include "lib/net/address_rules.h"
#include "lib/net/connect.h"

namespace meridian::probe {

// A resolver that returns only the addresses that the rules allow, also for IP literals. This prevents a
// declared edge from making other edges connect to their internal addresses (SSRF). Runs on one loop.
class FilteringResolver final : public Resolver {
 public:
  FilteringResolver(Resolver& resolver, std::shared_ptr<const OutboundAddressRules> rules)
      : resolver_(resolver), rules_(std::move(rules)) {}
  // Fails with kRefused if none of the resolved addresses is allowed.
  [[nodiscard]] std::unique_ptr<Operation> resolve(const std::string& host, std::uint16_t port,
                                                   Done done) override;

 private:
  Resolver& resolver_;
  const std::shared_ptr<const OutboundAddressRules> rules_;
};

}  // namespace meridian::probe
