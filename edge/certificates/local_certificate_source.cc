#include "edge/certificates/local_certificate_source.h"

#include <utility>

#include "lib/net/certificates.h"

namespace meridian::edge {
namespace {

constexpr std::string_view kAccountFile = "account.key";
constexpr std::int64_t kFolderTroublePauseMs = 30'000;

}  // namespace

LocalCertificateSource::LocalCertificateSource(Parts parts, acme::OrderCounts& counts)
    : deps_(std::move(parts)), counts_(counts), watch_(deps_.loop, [this] { watch_folder(); }) {}

Result<std::unique_ptr<LocalCertificateSource>> LocalCertificateSource::open(Parts parts,
                                                                             acme::OrderCounts& counts) {
  std::unique_ptr<LocalCertificateSource> orders(new LocalCertificateSource(std::move(parts), counts));
  if (!orders->deps_.folder.try_lock()) orders->watch_.arm(kLockPollMs);
  if (const auto read = orders->read_folder(); !read) return Failure(read.error());
  return orders;
}

Result<void> LocalCertificateSource::read_folder() {
  for (acme::Record& record : deps_.folder.read_all(deps_.logger)) deps_.held.put(std::move(record));
  key_.reset();
  Result<std::optional<std::string>> pem = deps_.folder.read_file(kAccountFile);
  if (!pem) return Failure(pem.error());
  if (!*pem && !deps_.folder.holds_lock()) return {};
  const Result<std::string> text = *pem ? Result<std::string>(**pem) : make_private_key();
  if (!text) return Failure(text.error());
  if (!*pem) {
    if (auto written = deps_.folder.write_file(kAccountFile, *text); !written) return written;
  }
  Result<acme::AccountKey> key = acme::AccountKey::from_pem(*text);
  if (!key) return Failure(key.error());
  deps_.held.set_thumbprint(acme::jwk_thumbprint(*key));
  key_ = *std::move(key);
  return {};
}

void LocalCertificateSource::watch_folder() {
  const bool owns = deps_.folder.try_lock();
  if (!owns) watch_.arm(kLockPollMs);
  if (!owns && !deps_.folder.has_changed()) return;
  if (const auto read = read_folder(); !read) {
    deps_.logger.error("cannot order certificates: " + read.error().context);
    return watch_.arm(kFolderTroublePauseMs);
  }
  sync_orders();
}

void LocalCertificateSource::apply_settings(std::shared_ptr<const acme::Settings> settings,
                                            bool prefers_tls) {
  settings_ = std::move(settings);
  prefers_tls_ = prefers_tls;
  sync_orders();
}

void LocalCertificateSource::sync_orders() {
  if (settings_ == nullptr || !key_ || !deps_.folder.holds_lock()) return controller_.reset();
  if (controller_ == nullptr || !controller_->update_settings(settings_)) {
    controller_ = std::make_unique<acme::RenewalController>(
        acme::RenewalController::Environment{deps_.loop, deps_.resolver, *this, counts_, deps_.logger},
        settings_, *key_);
    for (const auto& [name, record] : deps_.held.all()) controller_->add_record(*record);
  }
  for (const std::string& name : settings_->names) {
    if (!controller_->has_host(name)) add_host(name, false);
  }
}

void LocalCertificateSource::add_host(const std::string& name, bool is_on_demand) {
  const acme::Record record = acme::new_record(name, is_on_demand, prefers_tls_, deps_.loop.wall_ms());
  deps_.held.put(record);
  controller_->add_record(record);
}

void LocalCertificateSource::order_on_demand(const std::string& host, std::function<void()> refused) {
  if (controller_ == nullptr || !settings_->on_demand) return refused();
  if (controller_->has_host(host)) return;
  const ManagedCertificates::Records all = deps_.held.all();
  acme::OnDemandQuota count(deps_.loop.wall_ms());
  for (const auto& [name, record] : all) count.add(*record);
  if (!count.is_within_limits(*settings_->on_demand)) return refused();
  add_host(host, true);
}

void LocalCertificateSource::release_folder() {
  controller_.reset();
  watch_.cancel();
  deps_.folder.release_lock();
}

// The certificate is served even if it cannot be written to disk.
void LocalCertificateSource::save(const acme::Record& record, Done done) {
  const Result<void> written = deps_.folder.write(record);
  deps_.held.put(record);
  done(written);
}

void LocalCertificateSource::remove(const std::string& name) {
  deps_.folder.remove(name);
  deps_.held.remove(name);
}

}  // namespace meridian::edge
