#pragma once

#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "config/edge_config.h"
#include "edge/certificates/demand_gate.h"
#include "edge/certificates/list_ends.h"
#include "edge/control/control_thread.h"
#include "lib/acme/keeper.h"

namespace meridian::edge {

// The thread of an edge that obtains its managed certificates, so that neither an authority nor a disk delays
// a request. Runs only on edges that need it. Called on the main thread; outlives the workers.
class CertificateThread {
 public:
  using Say = std::function<void(const std::string&)>;
  CertificateThread(std::shared_ptr<CertificateStore> store, Say say)
      : say_(std::move(say)), certificates_(std::move(store)) {}
  ~CertificateThread();
  CertificateThread(const CertificateThread&) = delete;
  CertificateThread& operator=(const CertificateThread&) = delete;

  // The part of a new configuration that can fail: opens the folder, and serves what it holds. `control` may
  // be nullptr.
  [[nodiscard]] Result<void> prepare(const config::EdgeConfig& config, const ControlThread* control);
  // The configuration is in force, and the store knows its files. Warns of revocation lists that end.
  void apply_config(const config::EdgeConfig& config);
  // Another process takes over.
  void release_folder();

  ManagedCertificates& certificates() { return certificates_; }
  // Whether the configuration names another folder than the one in use.
  bool folder_has_changed(const config::EdgeConfig& config) const;
  void report_metrics(stats::MetricSink& to) const;

 private:
  // All that lives on the thread, in the order of use.
  struct ThreadState {
    std::unique_ptr<EventLoop> loop;
    std::unique_ptr<Resolver> resolver;
    std::unique_ptr<Resolver> allowed;  // for the urls of a fleet's document
    std::unique_ptr<CertificateFolder> folder;
    std::unique_ptr<CertificateSource> source;
    std::unique_ptr<OnDemandAuthorizer> gate;
  };

  const Say say_;
  ManagedCertificates certificates_;
  CrlExpiry crl_expiry_;
  acme::OrderCounts counts_;
  std::string own_folder_;  // of an edge without a control plane
  bool has_acme_ = false;
  std::unique_ptr<ThreadState> running_;
  std::thread thread_;
};

}  // namespace meridian::edge
