#pragma once

#include <memory>
#include <optional>
#include <string>

#include "edge/certificates/certificate_source.h"
#include "lib/acme/renewal_controller.h"

namespace meridian::edge {

// Obtains the certificates of an edge without a control plane. The process that holds the directory lock
// places the orders; any other process serves the stored certificates, and continues the orders when it gets
// the lock.
class LocalCertificateSource final : public CertificateSource, private acme::CertificateRecordStore {
 public:
  // Loads and serves the certificates in the directory. Fails if the account key can be neither read nor
  // created.
  [[nodiscard]] static Result<std::unique_ptr<LocalCertificateSource>> open(Dependencies parts,
                                                                            acme::OrderCounts& counts);

  void apply_settings(std::shared_ptr<const acme::AcmeSettings> settings, bool prefers_tls) override;
  void order_on_demand(const std::string& host, std::function<void()> refused) override;
  void renew_now(const std::string& host) override;
  void release_directory_lock() override;

 private:
  LocalCertificateSource(Dependencies parts, acme::OrderCounts& counts);
  void save(const acme::Record& record, Done done) override;
  void remove(const std::string& name) override;
  [[nodiscard]] Result<void> load_certificates_from_disk();
  void poll_directory();
  void update_renewal_controller();
  void add_host(const std::string& name, bool is_on_demand);

  const Dependencies deps_;
  acme::OrderCounts& counts_;
  std::optional<acme::AccountKey> key_;  // the ACME account key; nullopt until the lock holder has created it
  std::shared_ptr<const acme::AcmeSettings> settings_;
  bool prefers_tls_ = false;
  // Orders and renews certificates; nullptr if this process does not place orders.
  std::unique_ptr<acme::RenewalController> controller_;
  Timer watch_;
};

}  // namespace meridian::edge
