#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "config/origin_server_config.h"
#include "lib/base/line_writer.h"
#include "lib/http/date.h"
#include "lib/net/event_loop.h"
#include "lib/stats/metrics.h"
#include "origin/server/faults.h"
#include "origin/server/header_rules.h"
#include "origin/server/io_pool.h"
#include "origin/server/static_files.h"

namespace meridian::origin {

// The objects that all workers share. Owned by the program, which outlives the workers.
struct SharedServerState {
  const config::OriginServerConfig& config;
  const HeaderRules& rules;
  const StaticFiles* files = nullptr;  // nullptr: no root was given
  IoPool& pool;
  FaultTable& faults;
  LineWriter* log = nullptr;                        // nullptr: none
  std::atomic<std::uint64_t>& content_version;      // of generated bodies
  std::atomic<std::uint64_t>& refused_connections;  // at the limit `connections`
};

// The objects of one worker, on its loop.
struct WorkerContext {
  WorkerContext(SharedServerState& shared, EventLoop& loop, stats::ThreadCounters& counters,
                std::uint64_t seed)
      : shared(shared), loop(loop), counters(counters), faults(shared.faults), rng(seed) {}
  SharedServerState& shared;
  EventLoop& loop;
  stats::ThreadCounters& counters;
  FaultTableCache faults;
  FaultRandom rng;
  http::DateCache date;
};

}  // namespace meridian::origin
