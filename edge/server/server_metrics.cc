#include <algorithm>

#include "edge/origins/client_certificates.h"
#include "edge/server/server.h"
#include "edge/server/version.h"
#include "edge/store/tier_report.h"
#include "lib/http/reuse.h"
#include "lib/http/storability.h"

// What a scrape of the server's metrics reads, besides what its threads have counted.
namespace meridian::edge {
namespace {

#define NOT_STORED(id, token, explanation) token,
constexpr std::string_view kNotStoredTokens[] = {
#include "lib/http/not_stored.def"
};
#undef NOT_STORED
#define BAD(id, token, status, explanation) token,
constexpr std::string_view kBadMessageTokens[] = {
#include "lib/http/bad_message.def"
};
#undef BAD
#define MISS(id, token, fwd, explanation) token,
constexpr std::string_view kMissTokens[] = {
#include "lib/http/miss_reason.def"
};
#undef MISS
#define REFUSAL(id, token, status, explanation) token,
constexpr std::string_view kAccessTokens[] = {
#include "edge/access/refusal.def"
};
#undef REFUSAL

void report_tls(const Listening& entry, std::int64_t now_ms, stats::Scrape& to) {
  using stats::Sourced;
  using State = ServerCertificate::State;
  const TlsServerContext::Handshakes* const handshakes = entry.handshakes();
  if (handshakes == nullptr) return;
  to.set(Sourced::kHandshakes, static_cast<double>(handshakes->full), {"full"});
  to.set(Sourced::kHandshakes, static_cast<double>(handshakes->resumed), {"resumed"});
  to.set(Sourced::kHandshakes, static_cast<double>(handshakes->failed), {"failed"});
  if (const std::int64_t until_ms = entry.first_ending().validity.not_after_ms; until_ms != 0) {
    to.set(Sourced::kCertificateLeft, static_cast<double>(until_ms - now_ms) / 1000,
           {entry.sockets->front().address().to_string()});
  }
  if (!entry.offer) return;
  const CertificateIndex& files = *entry.offer->files;
  const auto count = [&](State state) {
    return static_cast<double>(std::count_if(files.all().begin(), files.all().end(),
                                             [state](const auto& each) { return each->state() == state; }));
  };
  to.set(Sourced::kCertificateFiles, count(State::kUnused), {"unused"});
  to.set(Sourced::kCertificateFiles, count(State::kLoaded), {"loaded"});
  to.set(Sourced::kCertificateFiles,
         count(State::kBroken) + static_cast<double>(files.kept_troubles().size()), {"broken"});
}

}  // namespace

void Server::register_stats() {
  sheet_ = &registry_->add_sheet();
  registry_->register_labels(stats::LabelSet::kBadRequestReason, kBadMessageTokens);
  registry_->register_labels(stats::LabelSet::kNotStoredReason, kNotStoredTokens);
  registry_->register_labels(stats::LabelSet::kMissReason, kMissTokens);
  registry_->register_labels(stats::LabelSet::kAccessRefusal, kAccessTokens);
  source_ = registry_->add_source([this](stats::Scrape& to) { scrape(to); });
}

void Server::scrape(stats::Scrape& to) {
  managed_.report(to);
  using stats::Sourced;
  sheet_->add_n(stats::kLogDropped, log_->take_lost_lines());
  const TierStats ram = ram_->stats();
  report("ram", ram, to);
  report_miss_ratio("ram", *miss_ratio_, ram.capacity_bytes, to);
  if (ssd_) report_ssd(cold_.ssd(), ssd_->is_recovering(), to);
  // A configuration without the tier is in force before the restart that ends it.
  const auto& ssd = config().cache.ssd;
  if (cold_.ssd() != nullptr && ssd && ssd->write_budget_bytes > 0)
    to.set(Sourced::kSsdBudgetLeft, 1 - cold_.ssd()->scarcity());
  if (copier_) copier_->report(to);
  form_maker_->report(to);
  to.set(Sourced::kAccessSourcesFailing, static_cast<double>(keys_.failing()));
  to.set(Sourced::kFillBytes, static_cast<double>(fill_bytes_.load(std::memory_order_relaxed)));
  if (const memcached::ServerPool* pool = cold_.memcached()) {
    report("memcached", pool->stats(), to);
    pool->report(to, main_loop_.now_ms());
  }
  site_metrics_.report(to);
  for (const Listening& entry : *listeners_->current()) report_tls(entry, main_loop_.clock().wall_ms(), to);
  for (const auto& [file, validity] : client_certificates(*table_)) {
    to.set(Sourced::kCertificateLeft,
           static_cast<double>(validity.not_after_ms - main_loop_.clock().wall_ms()) / 1000, {file});
  }
  if (tracing_) {
    to.set(Sourced::kSpans, static_cast<double>(tracing_->spans().sent()), {"sent"});
    to.set(Sourced::kSpans, static_cast<double>(tracing_->spans().lost()), {"lost"});
  }
  lookups_.report(to, main_loop_.now_ms());
  for (const geo::Keeper::File& file : places_->files()) {
    to.set(Sourced::kGeoCurrent, file.trouble.empty() ? 1 : 0, {file.path});
    to.set(Sourced::kGeoBuilt, static_cast<double>(file.database.built_s), {file.path});
    to.set(Sourced::kGeoRefused, static_cast<double>(file.refused), {file.path});
  }
  if (table_->peers()) table_->peers()->report(to, main_loop_.now_ms());
  if (control_) control_->report(to);
  if (observer_) report_seen(observer_->seen().value_or(std::vector<probe::Observer::Seen>()), to);
  rates_->report(to);
  overload_->report(to);
  announcer_.report(to);
  report_purges(*purges_, control_ ? control_->status().era : 0, to);
  to.set(Sourced::kConfigInfo, 1, {config().version, config().source});
  to.set(Sourced::kConfigLoaded, static_cast<double>(loaded_s_));
  to.set(Sourced::kDraining, draining_ ? 1 : 0);
  if (const std::optional<double> busiest = worker_load_.busiest()) to.set(Sourced::kWorkerBusy, *busiest);
  to.set(Sourced::kWorkers, static_cast<double>(threads_.size()));
}

}  // namespace meridian::edge
