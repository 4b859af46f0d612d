#pragma once

#include <memory>
#include <string>

#include "edge/control/purge_forwarder.h"
#include "edge/fill/loop_context.h"
#include "edge/request/client/caller.h"
#include "edge/request/refusal.h"
#include "edge/request/request_facts.h"
#include "edge/request/response/response.h"
#include "lib/base/result.h"
#include "lib/stats/metrics.h"
#include "lib/wire/purge.h"

namespace meridian::edge {

// Answers a client's PURGE, which applies to the fleet, or without a control plane to this edge alone.
class ClientPurge {
 public:
  ClientPurge(LoopContext& context, const RequestFacts& facts, Refusal& refusal, Caller& caller,
              Response& response, StepRunner& runner)
      : context_(context),
        facts_(facts),
        refusal_(refusal),
        caller_(caller),
        response_(response),
        runner_(runner) {}

  Step begin();
  // Stops waiting for a pending answer.
  void reset() { ticket_.reset(); }

 private:
  bool is_allowed(const std::string& token_digest) const;
  Result<wire::Purge> read();
  Step pass_on(wire::Purge purge, const std::string& key, const std::string& token);
  Step refuse(stats::ClientPurge result, int status, std::string sentence);
  Step answer(const PurgeForwarder::Answer& answer);

  LoopContext& context_;
  const RequestFacts& facts_;
  Refusal& refusal_;
  Caller& caller_;
  Response& response_;
  StepRunner& runner_;
  std::shared_ptr<ClientPurge*> ticket_;  // held while the control thread owes an answer
};

}  // namespace meridian::edge
