#include "tests/sim/purger.h"

#include "lib/http/message.h"
#include "lib/wire/json.h"

namespace meridian::sim {

Purgers::Purgers(EventLoop& loop, Machine& machine, std::vector<Machine*> nodes)
    : loop_(loop), machine_(machine) {
  for (Machine* const node : nodes) {
    clients_.push_back(std::make_unique<http::HttpClient>(
        loop, resolver_, http::ServerEndpoint{node->ip().ip(), kApiPort, nullptr}));
  }
}

void Purgers::purge(wire::Purge purge) {
  auto asked = std::make_unique<AskedPurge>();
  asked->purge = std::move(purge);
  asked->key = "k" + std::to_string(asked_.size());
  asked->asked_us = machine_.world().now_us();
  AskedPurge& kept = *asked;
  asked_.push_back(std::move(asked));
  ask(kept, kMostAttempts);
}

void Purgers::ask(AskedPurge& purge, int attempts_left) {
  http::HttpClient& client = *clients_[machine_.dice().below(clients_.size())];
  http::ClientRequest request;
  request.method = "POST";
  request.target = "/v1/purges";
  http::append_field(request.fields, "Authorization", "Bearer " + std::string(kAdminToken));
  http::append_field(request.fields, "Idempotency-Key", '"' + purge.key + '"');
  http::append_field(request.fields, "Content-Type", "application/json");
  request.body = wire::serialize(purge.purge);
  request.timeout_ms = 1500;
  auto done = [this, &purge, attempts_left](const Result<http::ClientResponse>& response) {
    if (response && response->status / 100 == 2) {
      const auto json = wire::Json::parse(response->body);
      purge.seq = json ? json->find("seq")->number().value_or(0) : 0;
      purge.answered_us = machine_.world().now_us();
      machine_.world().tell("purge " + purge.key + " is " + std::to_string(purge.seq));
      if (on_answer) on_answer(purge);
      return;
    }
    machine_.world().tell(
        "purge " + purge.key + ": " +
        (response ? std::to_string(response->status) + " " + response->body : response.error().context));
    if (attempts_left <= 1) return;
    pauses_.push_back(
        std::make_unique<Timer>(loop_, [this, &purge, attempts_left] { ask(purge, attempts_left - 1); }));
    pauses_.back()->arm(machine_.dice().between(10, 300));
  };
  operations_.push_back(client.send(std::move(request), std::move(done)));
}

}  // namespace meridian::sim
