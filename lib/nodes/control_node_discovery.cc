#include "lib/nodes/control_node_discovery.h"

#include <algorithm>
#include <utility>

namespace meridian {

ControlNodeDiscovery::ControlNodeDiscovery(EventLoop& loop, ControlNodeClients& clients, Logger logger)
    : clients_(clients),
      logger_(std::move(logger)),
      writes_(loop, logger_),
      timer_(loop, [this] { ask_candidates(); }) {}

void ControlNodeDiscovery::ask_candidates() {
  requests_.clear();
  responses_.clear();
  for (const std::string& url : clients_.addresses().known().candidates()) {
    const Result<std::size_t> index = clients_.index_of(url);
    if (!index) continue;
    http::ClientRequest request;
    request.target = "/v1/nodes";
    request.fields = clients_.request_headers();
    requests_.push_back(clients_.client_at(*index).send(
        std::move(request), [this, url](const Result<http::ClientResponse>& response) {
          if (response)
            responses_[url] = parse_node_description(response->status == 200 ? response->body : "");
          if (--unanswered_ == 0) apply_responses();
        }));
  }
  unanswered_ = requests_.size();
}

void ControlNodeDiscovery::apply_responses() {
  const KnownNodes before = clients_.addresses().known();
  KnownNodes known = before;
  known.update(responses_);
  const bool has_new_candidate = std::ranges::any_of(
      known.listed,
      [asked = before.candidates()](const auto& url) { return !std::ranges::contains(asked, url); });
  constexpr std::int64_t kPauseBeforeNewCandidateMs = 200;
  timer_.arm(has_new_candidate ? kPauseBeforeNewCandidateMs : kPauseMs);
  if (known == before) return;
  for (const std::string& url : known.in_use) {
    if (!std::ranges::contains(before.in_use, url)) logger_.info("now using the control node " + url);
  }
  for (const std::string& url : before.in_use) {
    if (!std::ranges::contains(known.in_use, url)) logger_.info("no longer using the control node " + url);
  }
  clients_.addresses().set_known(std::move(known));
  writes_.save("the addresses of the control nodes", [this] { return clients_.addresses().save(); });
}

}  // namespace meridian
