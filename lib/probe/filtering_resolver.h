#pragma once

#include <memory>
#include <string>
#include <utility>

#include "lib/net/address_rules.h"
#include "lib/net/socket/connect.h"

namespace meridian::probe {

// A resolver that returns only addresses allowed by the outbound address rules, even for IP literals. This
// prevents SSRF: an edge cannot advertise an address that makes its observers connect to their own internal
// network. Runs on one event loop.
class FilteringResolver final : public Resolver {
 public:
  FilteringResolver(Resolver& resolver, std::shared_ptr<const OutboundAddressRules> rules)
      : resolver_(resolver), rules_(std::move(rules)) {}
  // Fails with kRefused if none of the resolved addresses is allowed.
  [[nodiscard]] std::unique_ptr<AsyncOperation> resolve(const std::string& host, std::uint16_t port,
                                                        Done done) override {
    return resolver_.resolve(host, port, with_filter(host, std::move(done)));
  }
  [[nodiscard]] std::unique_ptr<AsyncOperation> resolve_again(const std::string& host, std::uint16_t port,
                                                              Done done) override {
    return resolver_.resolve_again(host, port, with_filter(host, std::move(done)));
  }
  std::shared_ptr<MovedHostDetector> moved_host_detector() override {
    return resolver_.moved_host_detector();
  }

 private:
  Done with_filter(const std::string& host, Done done) const;

  Resolver& resolver_;
  const std::shared_ptr<const OutboundAddressRules> rules_;
};

}  // namespace meridian::probe
