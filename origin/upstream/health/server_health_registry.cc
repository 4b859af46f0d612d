#include "origin/upstream/health/server_health_registry.h"

#include <utility>

#include "lib/base/digest.h"
#include "origin/upstream/buckets/bucket_access.h"
#include "origin/upstream/shared_upstream_group.h"

namespace meridian::upstream {
namespace {

// Returns the options of a single-server group for health checks: one attempt, always on a new connection.
UpstreamGroupOptions make_check_group_options(const UpstreamGroupOptions& group, std::size_t index,
                                              const std::shared_ptr<TlsClientContext>& tls) {
  const HealthCheckOptions& check = *group.health_check;
  UpstreamGroupOptions to;
  to.name = "health check of " + group.targets[index].url;
  to.targets = {group.targets[index]};
  to.targets.front().backup = false;
  // Exempt health checks from the origin budget, so that an exhausted budget does not mark the server down.
  to.targets.front().requests_per_s = to.targets.front().connections = 0;
  to.connect_timeout_ms = to.first_byte_timeout_ms = to.between_bytes_timeout_ms = to.total_timeout_ms =
      check.timeout_ms;
  to.retries = 0;
  to.idle_connections = 0;
  to.tls = group.tls;
  to.tls_files = group.tls_files;
  to.tls_context = tls;
  to.tls_server_name = group.tls_server_name;
  to.allowed_addresses = group.allowed_addresses;
  to.source = group.source;
  to.http2 = group.http2;
  return to;
}

// Returns a key of all options that affect a check's outcome, except the allowed addresses.
std::string health_check_key(const UpstreamGroupOptions& check_group, const HealthCheckOptions& check) {
  std::string text;
  for (const std::string& part :
       {check_group.targets.front().url, check_group.tls.ca_file, check_group.tls.certificate_file,
        check_group.tls.key_file, check_group.tls_server_name, check.path, check.host, check.text,
        check.grpc_service.value_or("/")})
    text.append(part) += '\n';
  for (const std::int64_t number :
       {std::int64_t{check_group.tls.verify}, std::int64_t{check.status}, check.interval_ms, check.timeout_ms,
        std::int64_t{check.fall}, std::int64_t{check.rise}, std::int64_t{check.rate},
        std::int64_t{check_group.http2}})
    text.append(std::to_string(number)) += ' ';
  if (const BucketAccess* const bucket = check_group.targets.front().bucket.get()) {
    const signing::AwsCredentials& key = bucket->credentials();
    text += sha256_hex(bucket->region() + ' ' + key.access_key_id + ' ' + key.secret_access_key + ' ' +
                       key.session_token);
  }
  return text + std::to_string(check_group.tls_files);
}

bool has_same_address_rules(const UpstreamGroupOptions& a, const UpstreamGroupOptions& b) {
  return a.allowed_addresses == nullptr || b.allowed_addresses == nullptr
             ? a.allowed_addresses == b.allowed_addresses
             : *a.allowed_addresses == *b.allowed_addresses;
}

}  // namespace

Result<std::shared_ptr<ServerHealth>> ServerHealthRegistry::find_or_create_health(
    const UpstreamGroupOptions& group, std::size_t index, const std::shared_ptr<TlsClientContext>& tls) {
  const UpstreamGroupOptions check_group = make_check_group_options(group, index, tls);
  std::string name = health_check_key(check_group, *group.health_check);
  // A confined site has address rules of its own, so its check must not replace that of another site.
  if (group.allowed_addresses && group.allowed_addresses->is_confined()) name.append("\n").append(group.name);
  const MutexLock lock(mutex_);
  std::weak_ptr<ServerHealth>& place = servers_[name];
  if (std::shared_ptr<ServerHealth> known = place.lock();
      known != nullptr && has_same_address_rules(known->health_check_group()->options(), check_group))
    return known;
  auto shared = make_shared_group(check_group);
  if (!shared) return Failure(std::move(shared.error()));
  auto health = std::make_shared<ServerHealth>(*std::move(shared), *group.health_check);
  place = health;
  return health;
}

std::vector<std::shared_ptr<ServerHealth>> ServerHealthRegistry::servers_in_use() {
  std::vector<std::shared_ptr<ServerHealth>> all;
  const MutexLock lock(mutex_);
  std::erase_if(servers_, [](const auto& each) { return each.second.expired(); });
  for (const auto& [name, each] : servers_) {
    if (std::shared_ptr<ServerHealth> health = each.lock()) all.push_back(std::move(health));
  }
  return all;
}

}  // namespace meridian::upstream
