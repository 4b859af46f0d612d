#include <optional>
#include <utility>

#include "config/geo_sources.h"
#include "edge/origins/client_certificates.h"
#include "edge/server/geo_warnings.h"
#include "edge/server/server.h"
#include "edge/sites/site_rules.h"

// A new configuration in place of the one in force.
namespace meridian::edge {
namespace {

#define PARAM(key, member, kind, value, allowed, doc) same = same && a.member == b.member;
bool is_same(const config::SsdConfig& a, const config::SsdConfig& b) {
  bool same = true;
#include "config/params/ssd.def"
  return same;
}
bool is_same(const config::MemcachedConfig& a, const config::MemcachedConfig& b) {
  bool same = true;
#include "config/params/memcached.def"
  return same;
}
bool is_same(const config::ControlLinkConfig& a, const config::ControlLinkConfig& b) {
  bool same = true;
#include "config/params/control_link.def"
  return same;
}
bool is_same(const config::AccessLogConfig& a, const config::AccessLogConfig& b) {
  bool same = true;
#include "config/params/access_log.def"
  return same;
}
bool is_same(const config::TracingConfig& a, const config::TracingConfig& b) {
  bool same = true;
#include "config/params/tracing.def"
  return same;
}
#undef PARAM

template <class Block>
bool is_same(const std::optional<Block>& a, const std::optional<Block>& b) {
  return a.has_value() == b.has_value() && (!a || is_same(*a, *b));
}

// The write budget is the one thing of them that changes while they run.
bool same_cold_tiers(config::CacheConfig a, const config::CacheConfig& b) {
  if (a.ssd && b.ssd) a.ssd->write_budget_bytes = b.ssd->write_budget_bytes;
  return is_same(a.ssd, b.ssd) && is_same(a.memcached, b.memcached);
}

}  // namespace

void Server::compare_with_start(const config::EdgeConfig& config) {
  waits_for_restart_.clear();
  const auto at_restart = [this](bool differs, std::string_view key) {
    if (differs) waits_for_restart_.emplace_back(key);
  };
  const config::EdgeConfig& begun = began_with_;
  at_restart(worker_count(config) != threads_.size(), "workers");
  at_restart(config.cache.max_object_share != begun.cache.max_object_share, "cache.max_object_share");
  at_restart(!same_cold_tiers(config.cache, begun.cache), "cache.ssd or cache.memcached");
  at_restart(config.cache.miss_ratio_share != begun.cache.miss_ratio_share, "cache.miss_ratio_share");
  at_restart(config.cache.purge_records != begun.cache.purge_records, "cache.purge_records");
  at_restart(config.rate_limit_keys != begun.rate_limit_keys, "rate_limit_keys");
  at_restart(!(config.admin.address == begun.admin.address), "admin.address");
  at_restart(config.admin.has_tls != begun.admin.has_tls, "admin.tls");
  at_restart(config.admin.public_address != begun.admin.public_address, "admin.public");
  at_restart(!is_same(config.access_log, begun.access_log), "access_log");
  at_restart(!is_same(config.tracing, begun.tracing), "tracing");
  at_restart(!is_same(config.control, begun.control), "control");
  at_restart(managed_.has_other_folder(config), "acme.data");
  // The first device that was named is the one in use.
  if (!began_with_.announce) began_with_.announce = config.announce;
  at_restart(config.announce && config.announce->device != begun.announce->device, "announce.device");
  at_restart(!(config.resolver.nameserver == begun.resolver.nameserver), "resolver");
}

Result<std::string> Server::reload() {
  Result<std::string> reloaded = reload_now();
  // What was in the way of the fleet's configuration may be mended.
  if (reloaded && fleet_.status().refused) take_fleet();
  return reloaded;
}

Result<std::string> Server::reload_now() {
  // Whatever becomes of the configuration: the file may have been moved away.
  log_->reopen();
  if (draining_) return fail(ErrorCode::kUnavailable, ErrorSource::kOperator, "the edge is draining");
  const auto refused = [this](const Error& error) {
    sheet_->add(stats::kReloads, stats::ReloadResult::kFailed);
    return Failure(error);
  };
  auto config = load();
  if (!config) return refused(config.error());
  auto table = SiteTable::make(*config, table_.get(), table_parts());
  if (!table) return refused(table.error());
  if (auto prepared = announcer_.prepare(config->announce); !prepared) return refused(prepared.error());
  InheritedSockets none;
  auto listening = listeners_->open(*table, none);
  if (!listening) return refused(listening.error());
  if (auto prepared = managed_.prepare(*config, control_.get()); !prepared) return refused(prepared.error());

  // Nothing can fail from here on.
  compare_with_start(*config);
  std::string notes;
  for (const std::string& key : waits_for_restart_)
    notes.append("; `").append(key).append("` changes at the next restart");
  // Old sockets that are no longer wanted close only once no worker listens on them.
  const Listeners::Set retired = listeners_->use(*std::move(listening));
  managed_.use(*config);
  purges_->use_rules(std::make_shared<SiteRules>(*table));
  name_sites(**table);
  table_ = *std::move(table);
  for (const std::string& warning : client_certificate_warnings(*table_, system_clock().wall_ms()))
    say_(warning);
  site_metrics_.use(table_);
  loaded_s_ = main_loop_.clock().wall_ms() / 1000;
  ram_->set_capacity(config->cache.ram_bytes);
  if (config->cache.ssd && ssd_) ssd_->set_write_budget(config->cache.ssd->write_budget_bytes);
  for (std::size_t i = 0; i < threads_.size(); ++i) {
    Thread& thread = threads_[i];
    thread.loop->post([this, &thread, i, table = table_, listening = listeners_->current(), retired] {
      thread.worker->use_sites(table);
      thread.worker->stop_listening();
      listen_on(thread, i, *listening);
    });
  }
  tell_neighbours();
  use_limits();
  if (observer_) observer_->use(observer_settings(this->config()));
  origin_prober_.use(this->config());
  keys_.use(this->config());
  places_->use(config::geo_sources(config->geo, config->places));
  use_regions();
  if (const std::string question = unanswered_question(this->config()); !question.empty()) say_(question);
  if (const auto announced = announce(); !announced)
    notes.append("; cannot announce all addresses: ").append(announced.error().context);
  if (control_) {
    if (auto token = control_->reload_token(); !token)
      notes.append("; the old token for the control plane stays in use: ").append(token.error().context);
  }
  sheet_->add(stats::kReloads, stats::ReloadResult::kOk);
  return "configuration " + table_->config().version + " is in force" + notes;
}

}  // namespace meridian::edge
