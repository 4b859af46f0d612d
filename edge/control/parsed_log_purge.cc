#include "edge/control/parsed_log_purge.h"

#include "lib/wire/event.h"

namespace meridian::edge {
namespace {

ParsedLogPurge purge_everything(std::string why) {
  ParsedLogPurge all;
  all.purge.targets.push_back({wire::PurgeScope::kAll, {}, {}});
  all.widened = {"all", std::move(why)};
  return all;
}

wire::PurgeTarget widen_target(const wire::Json& target) {
  const wire::Json* const site = target.find("site");
  const bool names_site = site != nullptr && site->is_kind(wire::Json::Kind::kString) &&
                          !site->text().empty() && site->text().size() <= wire::kMaxSiteBytes;
  if (names_site) return {wire::PurgeScope::kSite, site->text(), {}};
  return {wire::PurgeScope::kAll, {}, {}};
}

}  // namespace

ParsedLogPurge parse_or_widen_purge(const wire::Json& payload) {
  Result<wire::Purge> purge = wire::parse_purge(payload);
  if (purge) return {*std::move(purge), std::nullopt};
  const wire::Json* const targets = payload.find("targets");
  // Purge everything unless the payload has exactly the expected JSON members. An unknown member may change
  // the meaning of the others.
  const std::size_t known = payload.find("challenge") == nullptr ? 2 : 3;
  const bool is_plain = payload.member_names().size() == known && payload.find("mode") != nullptr &&
                        targets != nullptr && targets->is_kind(wire::Json::Kind::kArray) &&
                        !targets->items().empty();
  if (!is_plain) return purge_everything(purge.error().context);
  ParsedLogPurge read;
  const wire::Json& mode = *payload.find("mode");
  const bool is_soft = mode.is_kind(wire::Json::Kind::kString) && mode.text() == "soft";
  read.purge.mode = is_soft ? wire::PurgeMode::kSoft : wire::PurgeMode::kHard;
  read.widened = {mode.text() == "hard" || is_soft ? "" : "hard", purge.error().context};
  for (const wire::Json& item : targets->items()) {
    Result<wire::PurgeTarget> target = wire::parse_purge_target(item, "target");
    if (!target) {
      target = widen_target(item);
      // An unparsable target that names no site must purge the whole cache, which covers all other targets
      // too.
      if (target->scope == wire::PurgeScope::kAll) return purge_everything(purge.error().context);
      read.widened->to = "site " + target->value;
    }
    read.purge.targets.push_back(*std::move(target));
  }
  return read;
}

ParsedLogPurge parse_or_widen_purge(std::string_view payload) {
  wire::JsonLimits limits;
  limits.bytes = wire::kMaxEventBytes;
  const Result<wire::Json> json = wire::Json::parse(payload, limits);
  return json ? parse_or_widen_purge(*json) : purge_everything(json.error().context);
}

}  // namespace meridian::edge
