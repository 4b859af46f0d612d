#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "lib/http/grpc.h"
#include "origin/upstream/server_health.h"
#include "origin/upstream/upstream.h"

namespace meridian::upstream {

// Probes one server again and again: an ordinary request on a new connection, with the TLS of the group's
// requests. On one loop; destroying it ends the probe that runs.
class HealthCheck final : private FetchHandler {
 public:
  // `changed`: the server went down or came back.
  HealthCheck(EventLoop& loop, Resolver& resolver, std::shared_ptr<ServerHealth> health,
              std::function<void(const ServerHealth&)> changed);
  HealthCheck(const HealthCheck&) = delete;
  HealthCheck& operator=(const HealthCheck&) = delete;

  const std::shared_ptr<ServerHealth>& health() const { return health_; }
  // The least time between two probes of this edge, so that all probes of the server stay within its rate.
  void set_min_interval(std::int64_t ms);

  // This many bytes of a body are searched for `text`.
  static constexpr std::size_t kMaxText = 64 * 1024;

 private:
  void on_informational(const http::ResponseHead&) override {}
  void on_head(const http::ResponseHead& head, std::optional<std::uint64_t> length, bool no_body) override;
  void on_body(SharedBytes bytes) override;
  void on_done(const http::FieldList& trailers) override;
  void on_error(const Error& error) override;
  void on_request_writable() override {}
  void on_upgraded(const http::ResponseHead&, std::unique_ptr<Stream>, SharedBytes) override {}

  void on_timer();
  void send_probe();
  void evaluate_grpc_result();
  void finish(std::string why);
  bool body_has_expected_text() const { return body_.find(health_->options().text) != std::string::npos; }

  EventLoop& loop_;
  const std::shared_ptr<ServerHealth> health_;
  const std::function<void(const ServerHealth&)> changed_;
  const std::unique_ptr<UpstreamGroup> group_;
  std::int64_t min_interval_ms_ = -1;  // not known yet
  std::int64_t last_probe_ms_ = 0;
  std::unique_ptr<Fetch> fetch_;
  std::string body_;
  std::optional<http::GrpcCode> code_;  // of a probe by gRPC
  Timer timer_;
};

}  // namespace meridian::upstream
