#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "edge/telemetry/cache_outcome.h"
#include "lib/http/reuse.h"
#include "lib/http/server.h"
#include "lib/stats/metrics.h"
#include "origin/upstream/upstream.h"

namespace meridian::edge {

// The outcome of a request, noted under way for the access log and metrics.
struct RequestOutcome {
  CacheOutcome cache;
  int status = 0;          // 0 until the head is sent
  std::string_view limit;  // the name of a rate limit that the request is beyond
  std::int64_t first_byte_ms = 0;
  std::string error;  // the failure, in a sentence
  // The side at fault, for an error page that this edge has made.
  std::optional<stats::Side> fault = {};
  std::optional<stats::GrpcCode> grpc = {};  // how a call of gRPC has ended
  // Why the client has not got the best coding that it accepts.
  std::optional<stats::Uncompressed> compression_skipped = {};
  std::optional<stats::Limit> compression_limit = {};
  upstream::PhaseDurations phases = {};  // of the last attempt at the origin, or at another edge

  bool has_response() const { return status != 0; }
};

// A finished request, for the access log and other consumers; see RecordWriter.
struct RequestRecord {
  const http::Exchange& exchange;
  const RequestOutcome& outcome;
  std::string client = {};     // the client's address, behind trusted proxies
  std::string_view peer = {};  // the edge that asked for it; empty: the client itself did
  std::string_view site = {};  // the site's name; empty: no site serves this host
  std::string_view request_id = {};
  std::string_view trace_id = {};  // 32 hex digits; empty: the request belongs to no trace
  std::int64_t wall_ms = 0;
  std::int64_t duration_ms = 0;
  bool completed = false;  // the whole response was sent
  // The request was sampled at random, as one of so many. 0: it stands for itself alone.
  std::int64_t weight = 0;
  // In place of the request's own, which may hold credentials.
  std::optional<std::string> clean_target = {};
  std::optional<std::string> clean_referer = {};

  std::string_view target() const { return clean_target ? *clean_target : exchange.request().path; }
  std::string_view referer() const {
    return clean_referer ? *clean_referer : exchange.request().fields.value(http::FieldId::kReferer);
  }
};

// A request that was refused before it was read whole: nothing else is known about it.
struct RejectedRequestRecord {
  std::string client;  // the address of its connection
  int status = 0;
  std::string_view reason;
  std::int64_t wall_ms = 0;
};

}  // namespace meridian::edge
