#pragma once

#include <functional>
#include <memory>
#include <string>

#include "control-plane/cluster/certificate_followers.h"
#include "control-plane/cluster/certificate_secrets.h"
#include "control-plane/cluster/cluster_log.h"
#include "control-plane/leader/leadership.h"
#include "lib/acme/keeper.h"

namespace meridian::control {

// The leader's duty for the certificates of the fleet's hosts: makes the ACME account, and runs an
// acme::Keeper on the log for as long as it leads. Every step that the next leader needs is an entry of this
// leader's epoch, so a former leader cannot begin an order. On the log's loop.
class CertificateKeeper final : private LogObserver, private acme::Ledger {
 public:
  struct Parts {
    EventLoop& loop;
    Resolver& resolver;
    ClusterLog& log;
    Leadership& leadership;
    const CertificateSecrets& secrets;
    const CertificateFollowers& edges;
    std::function<void(const std::string&)> say;
  };
  explicit CertificateKeeper(Parts parts);
  ~CertificateKeeper();
  CertificateKeeper(const CertificateKeeper&) = delete;
  CertificateKeeper& operator=(const CertificateKeeper&) = delete;

  // `settings` is nullptr if the fleet's document has no `acme`.
  void use(std::shared_ptr<const acme::Settings> settings);
  const acme::OrderCounts& counts() const { return counts_; }

 private:
  void on_entries(const std::shared_ptr<const State>&, std::span<const Entry>) override { soon_.schedule(); }
  void on_reset(const std::shared_ptr<const State>&) override { soon_.schedule(); }
  void save(const acme::Record& record, Done done) override;
  void remove(const std::string& name) override;
  bool has_spread(const acme::Record& record) const override;
  void consider();
  [[nodiscard]] Result<void> make_account();
  [[nodiscard]] Result<void> keep();
  void append(std::string_view kind, std::string payload, Done done);

  const Parts parts_;
  std::shared_ptr<const acme::Settings> settings_;
  acme::OrderCounts counts_;
  std::unique_ptr<acme::Keeper> keeper_;
  std::uint64_t epoch_ = 0;     // in which the keeper works
  std::uint64_t revision_ = 0;  // of the last record that it was given
  bool makes_account_ = false;
  std::string said_;
  Soon soon_;
  Timer timer_;
};

}  // namespace meridian::control
