#pragma once

#include <optional>
#include <string>

#include "edge/fill/asker.h"
#include "edge/fill/fill.h"
#include "edge/request/request_facts.h"
#include "edge/telemetry/request_record.h"
#include "lib/base/error.h"
#include "lib/http/grpc.h"
#include "lib/stats/metrics.h"

// A request that is a call of gRPC (http::is_grpc_call): how it goes to the origin, and how it ends. The
// first end that is noted counts, for the access log and the metrics.
namespace meridian::edge {

// Allows long pauses in the client's request body, and returns the call's settings for the fetch. Returns
// nullopt if the request is not a gRPC call or the site does not serve gRPC: the request then goes to the
// origin like any other.
std::optional<upstream::GrpcCall> begin_grpc_call(const RequestState& facts);

void record_grpc_status(http::GrpcCode code, RequestOutcome& outcome, stats::ThreadCounters& counters);
// By the status that the origin has sent, in the trailers or in the head.
void record_grpc_status(const FillHead& response, RequestOutcome& outcome, stats::ThreadCounters& counters);
// The edge ends the call for a failure that HTTP would tell by `status`. Returns the field lines that tell
// the client.
std::string fail_grpc_call(int status, const Error& error, RequestOutcome& outcome,
                           stats::ThreadCounters& counters);

}  // namespace meridian::edge
