#include "config/derived/memory_budget.h"

#include <algorithm>
#include <string_view>
#include <type_traits>

#include "config/load/diagnostics.h"
#include "config/schema/values.h"

namespace meridian::config {
namespace {

// From this size on, no default is lowered.
constexpr std::uint64_t kAmpleMemoryBytes = 4 * kGiB;
constexpr std::uint64_t kSmallestBudgetBytes = 64 * kMiB;

// Calls `visit(key, value, most)` for each key whose default depends on the memory.
template <class Visit>
void for_each_budgeted_key(EdgeConfig& config, std::uint64_t memory, const Visit& visit) {
  CacheConfig& cache = config.cache;
  visit("cache.ram", cache.ram_bytes, memory / 4);
  visit("cache.fills", cache.fill_bytes, memory / 8);
  visit("cache.hints", cache.hint_bytes, memory / 256);
  visit("cache.purge_records", cache.purge_records, memory / (4 * kKiB));
  if (cache.ssd) {
    visit("cache.ssd.write_buffer", cache.ssd->buffer_bytes, std::max(memory / 32, 4 * kMiB));
    visit("cache.ssd.read_buffer", cache.ssd->read_buffer_bytes, memory / 16);
  }
  if (cache.memcached) visit("cache.memcached.write_queue", cache.memcached->write_queue_bytes, memory / 128);
  visit("compression.streams", config.compression.streams, memory / (16 * kMiB));
  visit("compression.max_body", config.compression.max_body_bytes, memory / 128);
  // The best levels take tens of megabytes for one body.
  visit("compression.hot_after", config.compression.hot_after, memory < 512 * kMiB ? 0 : UINT64_MAX);
  visit("limits.esi_page", config.limits.esi_page_bytes, memory / 32);
  visit("http2.upload_window", config.http2.upload_window_bytes, memory / 64);
  visit("http3.retry_threshold", config.http3.retry_threshold, memory / kMiB);
  visit("access.remember", config.access.remember_bytes, memory / 64);
  visit("rate_limit_keys", config.rate_limit_keys, memory / (4 * kKiB));
  visit("access_log.buffer", config.access_log.buffer_bytes, memory / 128);
  if (config.tracing) visit("tracing.buffer", config.tracing->buffer_bytes, memory / 128);
}

void lower_defaults(EdgeConfig& config, std::uint64_t memory, const MachineCapacity& machine) {
  DerivedMemoryLimits& derived = config.memory;
  for_each_budgeted_key(config, memory, [&](std::string_view key, auto& value, std::uint64_t most) {
    if (!derived.explicit_keys.contains(key) && value > most)
      value = static_cast<std::remove_reference_t<decltype(value)>>(most);
  });
  // The workers depend on the limit alone, so that their number is the same after an upgrade.
  const std::uint64_t workers = std::max<std::uint64_t>(machine.limit_bytes / (32 * kMiB), 1);
  if (config.workers == 0 && workers < machine.processors) config.workers = static_cast<unsigned>(workers);
  const auto threads = static_cast<unsigned>(std::max<std::uint64_t>(memory / (256 * kMiB), 1));
  if (config.compression.threads == 0 && threads < (config.workers > 0 ? config.workers : machine.processors))
    config.compression.threads = threads;
  if (!derived.explicit_keys.contains("limits.connections"))
    config.limits.connections = static_cast<unsigned>(memory / (48 * kKiB));
  derived.esi_template_bytes = std::min(derived.esi_template_bytes, memory / 16);
  derived.stalled_page_bytes = std::min(derived.stalled_page_bytes, memory / 32);
  derived.quic_unacknowledged_bytes = std::min(derived.quic_unacknowledged_bytes, memory / 64);
  derived.tcp_unsent_bytes = memory / 2048;
}

// Returns the memory that the edge needs with a full cache and full buffers, but without connections.
std::uint64_t needed_memory_bytes(const EdgeConfig& config) {
  constexpr std::uint64_t kProcessBytes = 16 * kMiB, kEncoderBytes = 2 * kMiB;
  // The index has 15 bytes for an object, which is assumed to have 30 KiB.
  constexpr std::uint64_t kSsdBytesPerIndexByte = 2048;
  const CacheConfig& cache = config.cache;
  std::uint64_t bytes = kProcessBytes + cache.ram_bytes / 8 * 9 + cache.fill_bytes / 4 * 5 +
                        cache.hint_bytes + config.compression.streams * kEncoderBytes +
                        config.access.remember_bytes + config.access_log.buffer_bytes;
  if (const auto& ssd = cache.ssd)
    bytes += ssd->buffer_bytes + ssd->read_buffer_bytes + ssd->size_bytes / kSsdBytesPerIndexByte;
  if (cache.memcached) bytes += cache.memcached->write_queue_bytes;
  return config.tracing ? bytes + config.tracing->buffer_bytes : bytes;
}

std::string whole_mib_text(std::uint64_t bytes) { return show(Bytes{}, bytes / kMiB * kMiB); }

}  // namespace

std::uint64_t available_memory_bytes(const MemorySample& sample, const OverloadConfig& overload,
                                     std::uint64_t predecessor_bytes) {
  const std::uint64_t limit =
      std::min(sample.limit_bytes, overload.memory_bytes != 0 ? overload.memory_bytes : UINT64_MAX);
  if (sample.free_bytes >= limit) return limit;
  // Rounding up makes the result independent of the kernel's overhead for the process.
  constexpr std::uint64_t kStepBytes = 16 * kMiB;
  const std::uint64_t bytes = sample.free_bytes + sample.process_bytes + predecessor_bytes;
  return std::min(limit, (bytes + kStepBytes - 1) / kStepBytes * kStepBytes);
}

void record_explicit_memory_keys(EdgeConfig& config, const Diagnostics& file) {
  const auto record = [&](const std::string& key, const auto&...) {
    if (file.has_key(key)) config.memory.explicit_keys.insert(key);
  };
  for_each_budgeted_key(config, 0, record);
  record("limits.connections");
}

MemoryBudgetReport apply_memory_budget(EdgeConfig& config, const MachineCapacity& machine) {
  const std::uint64_t memory = std::max(machine.available_bytes, kSmallestBudgetBytes);
  config.memory.available_bytes = memory;
  if (memory < kAmpleMemoryBytes) lower_defaults(config, memory, machine);
  MemoryBudgetReport report;
  CacheConfig& cache = config.cache;
  if (cache.ram_bytes > machine.limit_bytes) {
    const std::string wanted = show(Bytes{}, cache.ram_bytes);
    cache.ram_bytes = machine.limit_bytes / 4 * 3;
    report.warnings.push_back("cache.ram is " + wanted + ", but this machine or its control group has " +
                              whole_mib_text(machine.limit_bytes) + " of memory: the cache gets " +
                              whole_mib_text(cache.ram_bytes));
  } else if (const std::uint64_t needed = needed_memory_bytes(config); needed > machine.available_bytes) {
    report.warnings.push_back("the configured sizes need " + whole_mib_text(needed) +
                              " of memory, but only " + whole_mib_text(machine.available_bytes) +
                              " is available: the cache will shrink under load; add memory, or lower "
                              "`cache.ram`, `cache.fills` or the sizes in `cache.ssd`");
  }
  report.summary = "memory: " + whole_mib_text(machine.available_bytes) + " available; cache.ram " +
                   whole_mib_text(cache.ram_bytes) + ", cache.fills " + whole_mib_text(cache.fill_bytes) +
                   ", compression.streams " + std::to_string(config.compression.streams) +
                   ", limits.esi_page " + show(Bytes{}, config.limits.esi_page_bytes) +
                   ", http2.upload_window " + show(Bytes{}, config.http2.upload_window_bytes) +
                   ", limits.connections " + std::to_string(config.limits.connections);
  return report;
}

}  // namespace meridian::config
