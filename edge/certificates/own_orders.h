#pragma once

#include <memory>
#include <optional>
#include <string>

#include "edge/certificates/certificate_source.h"
#include "lib/acme/keeper.h"

namespace meridian::edge {

// The certificates of an edge without a control plane. The process that has locked the folder orders; another
// one serves what it finds there, and continues the orders when it gets the lock.
class LocalCertificateSource final : public CertificateSource, private acme::RecordStore {
 public:
  // Serves what the folder holds. Fails if the account's key can neither be read nor made.
  [[nodiscard]] static Result<std::unique_ptr<LocalCertificateSource>> open(Parts parts,
                                                                            acme::OrderCounts& counts);

  void apply_settings(std::shared_ptr<const acme::Settings> settings, bool prefers_tls) override;
  void order_on_demand(const std::string& host, std::function<void()> refused) override;
  void release_folder() override;

 private:
  LocalCertificateSource(Parts parts, acme::OrderCounts& counts);
  void save(const acme::Record& record, Done done) override;
  void remove(const std::string& name) override;
  [[nodiscard]] Result<void> read_folder();
  void watch_folder();
  void sync_orders();
  void add_host(const std::string& name, bool is_on_demand);

  const Parts deps_;
  acme::OrderCounts& counts_;
  std::optional<acme::AccountKey> key_;  // nothing: the owner of the folder has not made it yet
  std::shared_ptr<const acme::Settings> settings_;
  bool prefers_tls_ = false;
  std::unique_ptr<acme::RenewalController> controller_;  // nullptr: this process does not order
  Timer watch_;
};

}  // namespace meridian::edge
