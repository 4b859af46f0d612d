#pragma once

#include "config/schema/edge_config.h"
#include "config/schema/value_constraints.h"

// Walks the parameter tables in config/params. A visitor provides these functions:
// - param(key, member, kind, allowed, doc) for a single value
// - block(key, member, doc) for a nested mapping
// - optional_block(key, member, doc) for a mapping that may be absent
// - blocks(key, member, min, max, doc) for a list of mappings
// - settings(member, doc) for the site settings that a rule or `site_defaults` overrides
//
// The loader and the reference page generator are such visitors. Neither knows any parameter by name.
namespace meridian::config {

#include "config/schema/table_visits.def"

template <class Visitor>
void visit(Visitor& visitor, CertificateFilesConfig& to) {
#include "config/params/certificate_files.def"
}
template <class Visitor>
void visit(Visitor& visitor, HttpsConfig& to) {
#include "config/params/https.def"
}
template <class Visitor>
void visit(Visitor& visitor, ClientCertificateConfig& to) {
#include "config/params/client_certificate.def"
}
template <class Visitor>
void visit(Visitor& visitor, ListenTlsConfig& to) {
#include "config/params/listen_tls.def"
}
template <class Visitor>
void visit(Visitor& visitor, ListenConfig& to) {
#include "config/params/listen.def"
}
template <class Visitor>
void visit(Visitor& visitor, AcmeAuthorityConfig& to) {
#include "config/params/acme_authority.def"
}
template <class Visitor>
void visit(Visitor& visitor, AcmeOnDemandConfig& to) {
#include "config/params/acme_on_demand.def"
}
template <class Visitor>
void visit(Visitor& visitor, AcmeConfig& to) {
#include "config/params/acme.def"
}
template <class Visitor>
void visit(Visitor& visitor, AdminConfig& to) {
#include "config/params/admin.def"
}
template <class Visitor>
void visit(Visitor& visitor, MemcachedConfig& to) {
#include "config/params/memcached.def"
}
template <class Visitor>
void visit(Visitor& visitor, SsdConfig& to) {
#include "config/params/ssd.def"
}
template <class Visitor>
void visit(Visitor& visitor, CacheConfig& to) {
#include "config/params/cache.def"
}
template <class Visitor>
void visit(Visitor& visitor, AccessLogConfig& to) {
#include "config/params/access_log.def"
}
template <class Visitor>
void visit(Visitor& visitor, TracingConfig& to) {
#include "config/params/tracing.def"
}
template <class Visitor>
void visit(Visitor& visitor, CompressionConfig& to) {
#include "config/params/compression.def"
}
template <class Visitor>
void visit(Visitor& visitor, MetricsConfig& to) {
#include "config/params/metrics.def"
}
template <class Visitor>
void visit(Visitor& visitor, LimitsConfig& to) {
#include "config/params/limits.def"
}
template <class Visitor>
void visit(Visitor& visitor, Http2Config& to) {
#include "config/params/http2.def"
}
template <class Visitor>
void visit(Visitor& visitor, Http3Config& to) {
#include "config/params/http3.def"
}
template <class Visitor>
void visit(Visitor& visitor, OverloadConfig& to) {
#include "config/params/overload.def"
}
template <class Visitor>
void visit(Visitor& visitor, LimitConfig& to) {
#include "config/params/limit.def"
}
template <class Visitor>
void visit(Visitor& visitor, ResolverConfig& to) {
#include "config/params/resolver.def"
}
template <class Visitor>
void visit(Visitor& visitor, OriginBudgetConfig& to) {
#include "config/params/origin_budget.def"
}
template <class Visitor>
void visit(Visitor& visitor, S3Config& to) {
#include "config/params/s3.def"
}
template <class Visitor>
void visit(Visitor& visitor, OriginConfig& to) {
#include "config/params/origin.def"
}
template <class Visitor>
void visit(Visitor& visitor, UpstreamTlsConfig& to) {
#include "config/params/upstream_tls.def"
}
template <class Visitor>
void visit(Visitor& visitor, UpstreamConfig& to) {
#include "config/params/upstream.def"
}
template <class Visitor>
void visit(Visitor& visitor, HealthCheckConfig& to) {
#include "config/params/health_check.def"
}
template <class Visitor>
void visit(Visitor& visitor, SiteOutsideCheckConfig& to) {
#include "config/params/site_outside_check.def"
}
template <class Visitor>
void visit(Visitor& visitor, CookiePolicyConfig& to) {
#include "config/params/cookie_policy.def"
}
template <class Visitor>
void visit(Visitor& visitor, CachePolicyConfig& to) {
#include "config/params/cache_policy.def"
}
template <class Visitor>
void visit(Visitor& visitor, ForwardingConfig& to) {
#include "config/params/forwarding.def"
}
template <class Visitor>
void visit(Visitor& visitor, EarlyHintsConfig& to) {
#include "config/params/early_hints.def"
}
template <class Visitor>
void visit(Visitor& visitor, ErrorPagesConfig& to) {
#include "config/params/error_pages.def"
}
template <class Visitor>
void visit(Visitor& visitor, PeerConfig& to) {
#include "config/params/peer.def"
}
template <class Visitor>
void visit(Visitor& visitor, PeersTlsConfig& to) {
#include "config/params/peers_tls.def"
}
template <class Visitor>
void visit(Visitor& visitor, PeersPolicyConfig& to) {
#include "config/params/peers_policy.def"
}
template <class Visitor>
void visit(Visitor& visitor, PeersConfig& to) {
#include "config/params/peers.def"
}
template <class Visitor>
void visit(Visitor& visitor, ControlLinkConfig& to) {
#include "config/params/control_link.def"
}
template <class Visitor>
void visit(Visitor& visitor, GeoConfig& to) {
#include "config/params/geo.def"
}
template <class Visitor>
void visit(Visitor& visitor, PlaceConfig& to) {
#include "config/params/place.def"
}
template <class Visitor>
void visit(Visitor& visitor, RegionConfig& to) {
#include "config/params/region.def"
}
template <class Visitor>
void visit(Visitor& visitor, ServeFromConfig& to) {
#include "config/params/serve_from.def"
}
template <class Visitor>
void visit(Visitor& visitor, RegionRedirectConfig& to) {
#include "config/params/region_redirect.def"
}
template <class Visitor>
void visit(Visitor& visitor, ConfineConfig& to) {
#include "config/params/confine.def"
}
template <class Visitor>
void visit(Visitor& visitor, PurgeAccessConfig& to) {
#include "config/params/purge_access.def"
}
template <class Visitor>
void visit(Visitor& visitor, RequireSignatureConfig& to) {
#include "config/params/require_signature.def"
}
template <class Visitor>
void visit(Visitor& visitor, RequireJwtConfig& to) {
#include "config/params/require_jwt.def"
}
template <class Visitor>
void visit(Visitor& visitor, RequireLoginConfig& to) {
#include "config/params/require_login.def"
}
template <class Visitor>
void visit(Visitor& visitor, RequireForwardConfig& to) {
#include "config/params/require_forward.def"
}
template <class Visitor>
void visit(Visitor& visitor, RequireConfig& to) {
#include "config/params/require.def"
}
template <class Visitor>
void visit(Visitor& visitor, AccessConfig& to) {
#include "config/params/access.def"
}
template <class Visitor>
void visit(Visitor& visitor, RedirectConfig& to) {
#include "config/params/redirect.def"
}
template <class Visitor>
void visit(Visitor& visitor, RespondConfig& to) {
#include "config/params/respond.def"
}
template <class Visitor>
void visit(Visitor& visitor, CorsConfig& to) {
#include "config/params/cors.def"
}
template <class Visitor>
void visit(Visitor& visitor, ResponseConditionConfig& to) {
#include "config/params/response_condition.def"
}
template <class Visitor>
void visit(Visitor& visitor, NextAttemptConfig& to) {
#include "config/params/next_attempt.def"
}
template <class Visitor>
void visit(Visitor& visitor, ResponseRuleConfig& to) {
#include "config/params/response_rule.def"
}
template <class Visitor>
void visit(Visitor& visitor, ExpectationConfig& to) {
#include "config/params/expectation.def"
}
template <class Visitor>
void visit(Visitor& visitor, SiteTestConfig& to) {
#include "config/params/site_test.def"
}
template <class Visitor>
void visit(Visitor& visitor, RuleConditionConfig& to) {
#include "config/params/rule_condition.def"
}
template <class Visitor>
void visit(Visitor& visitor, RuleConfig& to) {
#include "config/params/rule.def"
  visitor.settings(to.settings,
                   "The settings for requests to which the rule applies: any key of a site except `name`, "
                   "`hosts`, `rules` and `tests`.");
}
template <class Visitor>
void visit(Visitor& visitor, SiteDefaultsConfig& to) {
  visitor.settings(to.settings, "Any key of a site except `name`, `hosts`, `rules` and `tests`.");
}
template <class Visitor>
void visit(Visitor& visitor, SiteConfig& to) {
#include "config/params/site.def"
}
template <class Visitor>
void visit(Visitor& visitor, BgpRouterConfig& to) {
#include "config/params/bgp_router.def"
}
template <class Visitor>
void visit(Visitor& visitor, BgpConfig& to) {
#include "config/params/bgp.def"
}
template <class Visitor>
void visit(Visitor& visitor, AnnounceConfig& to) {
#include "config/params/announce.def"
}
template <class Visitor>
void visit(Visitor& visitor, EdgeConfig& to) {
#include "config/params/edge.def"
}

#include "config/schema/table_end.def"

}  // namespace meridian::config
