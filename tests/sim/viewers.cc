#include "tests/sim/viewers.h"

#include <charconv>

#include "lib/http/message.h"

namespace meridian::sim {

Viewers::Viewers(EventLoop& loop, Machine& machine, std::vector<Machine*> edges)
    : loop_(loop), machine_(machine), edges_(std::move(edges)) {}

Viewers::Way& Viewers::way_to(std::size_t edge, const std::string& host) {
  const std::string name = std::to_string(edge) + host;
  for (auto& [known, way] : ways_) {
    if (known == name) return way;
  }
  Way way;
  way.resolver = std::make_unique<At>(edges_[edge]->ip());
  way.client =
      std::make_unique<http::HttpClient>(loop_, *way.resolver, http::ServerEndpoint{host, 80, nullptr});
  return ways_.emplace_back(name, std::move(way)).second;
}

void Viewers::look_at(std::size_t edge, std::size_t resource) {
  const Resource& wanted = catalogue()[resource];
  auto served = std::make_shared<Served>();
  served->edge = edge;
  served->resource = resource;
  served->asked_us = machine_.world().now_us();
  http::ClientRequest request;
  request.target = wanted.path;
  request.timeout_ms = 10'000;
  request.idle_timeout_ms = 5'000;
  http::HttpClient::StreamHandlers handlers;
  handlers.on_head = [served](const http::ResponseHead& head) {
    served->status = head.status;
    std::string scratch;
    const std::string_view answer = head.fields.combined_value("X-Answer", scratch);
    std::from_chars(answer.data(), answer.data() + answer.size(), served->answer);
    served->cache_status = head.fields.combined_value("Cache-Status", scratch);
  };
  handlers.on_bytes = [served](std::string_view bytes) { served->body += bytes; };
  handlers.on_end = [this, served](const Result<void>& end) {
    served->answered_us = machine_.world().now_us();
    if (!end) served->status = 0;
    ++served_;
    if (machine_.world().tells()) {
      const Resource& resource = catalogue()[served->resource];
      machine_.world().tell(edges_[served->edge]->name() + " serves " + resource.key() + ": " +
                            std::to_string(served->status) + " answer " + std::to_string(served->answer) +
                            " (" + served->cache_status + ")");
    }
    if (on_served) on_served(*served);
  };
  operations_.push_back(
      way_to(edge, wanted.host).client->send_streaming(std::move(request), std::move(handlers)));
}

}  // namespace meridian::sim
